import { spawn } from 'node:child_process';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Cluster } from '@das/supervisor';

/** The root of this installation. The path is the same from `src/` and from `dist/`. */
const installation = resolve(dirname(fileURLToPath(import.meta.url)), '../../..');
const command = join(installation, 'apps/cli/dist/main.js');
/** Maximum length of the error output in a report (characters). */
const errorCharsMax = 4_000;

/** The running command `das results ID --follow`. */
export interface Follower {
  /** Resolves with the output and the exit code. */
  readonly ended: Promise<{ readonly code: number | null; readonly out: string; readonly said: string }>;
  /** Kills the process if it is still running. */
  stop(): void;
}

/**
 * Starts a command that follows the result of a job, as a user would. The command uses the nodes in the given order: if a node fails, the
 * command changes to the next node.
 */
export function follow(
  cluster: Cluster,
  job: string,
  nodes: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
): Follower {
  const urls = nodes.flatMap((name) => cluster.getNode(name).rest ?? []).join(',');
  const child = spawn(process.execPath, [command, 'results', job, '--follow'], {
    cwd: cluster.home,
    env: { ...env, DAS_URL: urls, DAS_TOKEN_FILE: cluster.tokenFile },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const out: Buffer[] = [];
  let said = '';
  child.stdout.on('data', (bytes: Buffer) => out.push(bytes));
  child.stderr.on('data', (text: Buffer) => (said = (said + text.toString()).slice(-errorCharsMax)));
  const ended = new Promise<{ code: number | null; out: string; said: string }>((done, failed) => {
    child.once('error', failed);
    child.once('close', (code) => done({ code, out: Buffer.concat(out).toString(), said }));
  });
  return { ended, stop: () => void child.kill('SIGKILL') };
}
