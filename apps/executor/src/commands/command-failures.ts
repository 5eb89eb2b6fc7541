import { type Failure, Fault } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import type { CommandRun } from './command-run.js';

/** The failure of a command that has possibly started, but whose result is unknown. */
export const createLostFailure = (node: NodeId): Failure => ({
  code: 'COMMAND_LOST',
  message: `${node} restarted while the command ran, so its result is unknown. It was not started again`,
  node,
  hint: 'check what the command has done, and run it again if that is safe',
});

/** Returns the reason why a command failed. Returns undefined if its exit code is 0. */
export function createCommandFailure(
  { result }: Pick<CommandRun, 'result'>,
  limitHits: { readonly memory: boolean; readonly processes: boolean },
): Failure | undefined {
  if (result?.exitCode === 0) return undefined;
  const end =
    result?.exitCode === undefined
      ? `was killed by ${result?.signal ?? 'SIGKILL'}`
      : `ended with exit code ${result.exitCode}`;
  const limit = limitHits.memory ? 'memory' : limitHits.processes ? 'processes' : undefined;
  return {
    code: 'COMMAND_FAILED',
    message: `the command ${end}`,
    ...(limit === undefined ? {} : { hint: `it reached its limit of ${limit}; raise --${limit}` }),
  };
}

/** Returns the failure of an item whose output the storage has refused. @throws any other error. */
export function toLostOutputFailure(error: unknown): Failure & { readonly retry: false } {
  if (!(error instanceof Fault)) throw error;
  const message = `the output of the command cannot be stored: ${error.message}`;
  // The command has had its effects, so only the person may repeat it.
  return { code: 'OUTPUT_LOST', message, hint: error.hint, retry: false };
}
