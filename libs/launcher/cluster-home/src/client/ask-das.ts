import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { createInterface } from 'node:readline';
import { tryOr } from '@das/kernel';
import type { Annotation, Note, Problem } from '@das/contracts';

/** The output of `das env --for-client`. Clients of other versions read it, so fields may only be added. */
export interface Credentials {
  readonly urls: readonly string[];
  readonly token?: string | undefined;
  /** The only CA to trust (PEM). */
  readonly ca?: string | undefined;
  /** The names of the user's nodes on this machine. */
  readonly ownNodes: readonly string[];
  /** The home, if the cluster runs on this machine. */
  readonly home?: string;
  /** With `home`: the process ID of each running node, by its address. */
  readonly processes?: Readonly<Record<string, number>>;
  /** With `--sshlogin`: the option `hosts` for the jobs that shall use these machines. */
  readonly hosts?: Record<string, number | null> | undefined;
}

type ShowNote = (message: string, annotations?: Annotation[]) => void;

/** The first start in a clone installs packages and builds the project. */
const startMs = 900_000;

/** Runs `das env --for-client`. Resolves with undefined if there is no `das`. @throws Error with the message of `das`. */
export async function askDas(
  flags: readonly string[],
  env: NodeJS.ProcessEnv,
  note?: ShowNote,
): Promise<Credentials | undefined> {
  try {
    const run = promisify(execFile)('das', ['env', '--for-client', ...flags], { env, timeout: startMs });
    run.child.stdin?.end();
    if (note && run.child.stderr) forwardNotes(run.child.stderr, note);
    return parseCredentials((await run).stdout);
  } catch (thrown) {
    const { code, stderr, message } = thrown as NodeJS.ErrnoException & { stderr?: string };
    if (code === 'ENOENT') return undefined;
    throw new Error(readError(stderr?.trim() ?? '') || message, { cause: thrown });
  }
}

/** Runs a command of `das` with `--json`, and returns its output. @throws Error with the message of `das`, or if there is no `das`. */
export async function runDas(args: readonly string[], env: NodeJS.ProcessEnv, signal: AbortSignal): Promise<unknown> {
  try {
    const run = promisify(execFile)('das', ['--json', ...args], { env, signal, timeout: startMs });
    run.child.stdin?.end();
    return JSON.parse((await run).stdout);
  } catch (thrown) {
    const { code, stderr = '', message } = thrown as NodeJS.ErrnoException & { stderr?: string };
    const reason = code === 'ENOENT' ? 'the command `das` is not on the PATH' : readError(stderr.trim()) || message;
    throw new Error(reason, { cause: thrown });
  }
}

/** With the flag `--json`, a line is a note or an error as JSON. The script that builds `das` in a clone prints only text. */
const parseLine = (line: string): Partial<Note> & { readonly error?: Partial<Problem> } =>
  tryOr(() => JSON.parse(line) as object | null, null) ?? {};

function readError(stderr: string): string {
  const { error } = parseLine(stderr.split('\n').at(-1)!);
  if (error === undefined) return stderr.replace(/^error: /, '');
  const { detail, field, expected, hint } = error;
  const lines = Object.entries({ field, expected, hint }).filter(([, value]) => value !== undefined);
  return [detail, ...lines.map(([name, value]) => `  ${name}: ${value}`)].join('\n');
}

/** Passes each note on at once, because a slow start would look like a hang. The lines of an error belong to the exception. */
function forwardNotes(input: NodeJS.ReadableStream, note: ShowNote): void {
  let hasFailed = false;
  createInterface({ input }).on('line', (line) => {
    const { message = line.replace(/^note: /, ''), annotations, error } = parseLine(line);
    hasFailed ||= error !== undefined || line.startsWith('error: ');
    if (line !== '' && !hasFailed) note(message, annotations);
  });
}

function parseCredentials(text: string): Credentials {
  // The error of the parser could contain the token.
  if (!text.startsWith('{"urls":["') || !text.endsWith('}\n'))
    throw new Error('the `das` on the PATH has printed no addresses; check that it belongs to DAS Node');
  return JSON.parse(text) as Credentials;
}
