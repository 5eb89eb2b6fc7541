import { type ChildProcess, spawn } from 'node:child_process';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { type ProcessIo, runCli } from '../../../apps/cli/src/index.js';
import { explainByCommand } from './explain.js';
import { dasProgram, type TestCluster } from './harness.js';

export interface Ended {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

interface Started {
  readonly child: ChildProcess;
  /** Returns the standard output so far. */
  stdout(): string;
  /** Returns the standard error so far. */
  stderr(): string;
  readonly ended: Promise<Ended>;
}

export interface StartOptions {
  /** The text that the program reads from its standard input (default: no text). */
  readonly input?: string;
  /** Additional environment variables. `DAS_URL` contains the addresses to which `das` connects (default: all nodes). */
  readonly env?: Readonly<Record<string, string>>;
}

/** Removes the notes that a command prints if it waits for 3 s, which can always happen on a busy machine. */
export const withoutWaitNotes = (stderr: string): string => stderr.replaceAll(/^note: (\S+: )?waiting: .*\n/gm, '');

/** Returns the ID of the job that `das run` or `das retry` has submitted. */
export function readJobId({ stderr }: Pick<Ended, 'stderr'>): string {
  const id = /^job (j-\w+)/m.exec(stderr)?.[1];
  if (id === undefined) throw new Error(`the command names no job: ${stderr}`);
  return id;
}

function createEnvironment(running: TestCluster, env: StartOptions['env']): NodeJS.ProcessEnv {
  const urls = running.cluster.nodes.flatMap(({ rest }) => rest ?? []).join(',');
  const trust = running.ca === undefined ? {} : { DAS_CA_FILE: join(running.home, 'ca.crt') };
  const own = { HOME: running.userFolder, DAS_URL: urls, DAS_TOKEN_FILE: running.cluster.tokenFile };
  return { ...process.env, ...own, ...trust, ...env };
}

/** Starts a program in `folder`. If the program is or starts `das`, the command connects to the cluster. */
export function startProgram(
  running: TestCluster,
  folder: string,
  words: readonly string[],
  { input, env }: StartOptions = {},
): Started {
  return startProcess(words, folder, createEnvironment(running, env), input);
}

/** Starts a program in `folder` with only the given environment variables, and collects its output. */
export function startProcess(
  [program = '', ...words]: readonly string[],
  folder: string,
  env: NodeJS.ProcessEnv,
  input?: string,
): Started {
  const child = spawn(program, words, {
    cwd: folder,
    env,
    stdio: [input === undefined ? 'ignore' : 'pipe', 'pipe', 'pipe'],
  });
  child.stdin?.end(input);
  let stdout = '';
  let stderr = '';
  child.stdout?.on('data', (chunk) => (stdout += String(chunk)));
  child.stderr?.on('data', (chunk) => (stderr += String(chunk)));
  explainByCommand([program, ...words], () => stderr);
  const ended = new Promise<Ended>((done) => child.once('close', (code) => done({ code, stdout, stderr })));
  return { child, stdout: () => stdout, stderr: () => stderr, ended };
}

/**
 * Runs the shell command line `line` in `folder`. In this line, `das` runs the command line of this repository, and `"$@"` stands for
 * `words`.
 */
export function startLine(
  running: TestCluster,
  folder: string,
  line: string,
  words: readonly string[] = [],
  options?: StartOptions,
): Started {
  const das = `das() { "${process.execPath}" "${dasProgram}" "$@"; }`;
  return startProgram(running, folder, ['/bin/bash', '-c', `${das}\n${line}`, 'bash', ...words], options);
}

/** Returns a function that runs a shell command line in `folder`, see {@link startLine}. */
export function openShell(running: TestCluster, folder: string): (line: string) => Promise<Ended> {
  return (line) => startLine(running, folder, line).ended;
}

/** Starts the program `das` in `folder`. Only signals, pipes, the launcher and commands that start processes need this. */
export const spawnDas = (running: TestCluster, folder: string, ...words: readonly string[]): Promise<Ended> =>
  startProgram(running, folder, [process.execPath, dasProgram, ...words]).ended;

/** Runs `das` in the process of the test, because a start of the program takes longer than most commands. */
export const runDas = (running: TestCluster, folder: string, ...words: readonly string[]): Promise<Ended> =>
  runDasWith(running, folder, words, {});

/**
 * Like {@link runDas}, for a shell line that ends in its only call of `das`. The shell expands the words and produces the standard input.
 */
export async function runDasLine(running: TestCluster, folder: string, line: string, env = {}): Promise<Ended> {
  const printCall = `das() { printf '%s\\0' "$@"; cat; }`;
  const { stdout } = await startProgram(running, folder, ['/bin/bash', '-c', `${printCall}\n${line}`], { env }).ended;
  const words = stdout.split('\0');
  const input = words.pop();
  return runDasWith(running, folder, words, { env, ...(input && { input }) });
}

/** Like {@link runDas}, with a standard input or additional variables. */
export const runDasWith = (
  running: TestCluster,
  folder: string,
  words: readonly string[],
  { input, env }: StartOptions,
): Promise<Ended> => callDas(words, folder, createEnvironment(running, env), input);

/** Runs `das` in the process of the test, with only the given environment variables. */
export async function callDas(
  words: readonly string[],
  folder: string,
  env: NodeJS.ProcessEnv,
  input?: string,
): Promise<Ended> {
  const chunks = { stdout: [] as Buffer[], stderr: [] as Buffer[] };
  const write = (stream: keyof typeof chunks, data: string | Uint8Array) => void chunks[stream].push(Buffer.from(data));
  const read = (stream: keyof typeof chunks): string => Buffer.concat(chunks[stream]).toString();
  const io: ProcessIo = {
    env,
    cwd: folder,
    stdin: Readable.from(input ? [Buffer.from(input)] : [], { objectMode: false }),
    piped: input !== undefined,
    streamed: input !== undefined,
    terminal: false,
    // A detached workspace job needs a background process as its client.
    program: dasProgram,
    out: async (data) => write('stdout', data),
    write: async (stream, bytes) => write(stream, bytes),
    err: (line) => write('stderr', `${line}\n`),
    onInterrupt: () => () => undefined,
  };
  explainByCommand(['das', ...words], () => read('stderr'));
  const code = await runCli(words, io);
  return { code, stdout: read('stdout'), stderr: read('stderr') };
}
