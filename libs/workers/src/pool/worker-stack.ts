import { isDeepStrictEqual } from 'node:util';
import { formatBytes } from '@das/kernel';
import type { ScriptText } from '../ports/script.js';
import { type ProcessTable, findWorker, listDescendants, sumMemory } from './process-table.js';
import type { WorkerReply } from './worker-questions.js';
import type { PooledWorker } from './pooled-worker.js';

/** Returns the resident memory of a worker and its child processes (bytes), or undefined if the table lacks the worker. */
export function measureMemory(worker: PooledWorker, table: ProcessTable): number | undefined {
  const root = findWorker(table, worker.process);
  return root && sumMemory(root);
}

/** Returns where an item of a worker is now, and the child processes of the worker. The texts can contain secrets. */
export async function takeWorkerStack(
  worker: PooledWorker,
  language: ScriptText['language'],
  table: ProcessTable,
  item?: number,
): Promise<WorkerReply & { readonly processes?: string }> {
  const root = findWorker(table, worker.process);
  const lines = (root === undefined ? [] : await listDescendants(root)).map(
    ({ depth, command, state, residentBytes }) =>
      `${'  '.repeat(depth)}${command}  (${state}, ${formatBytes(residentBytes)})`,
  );
  const processes = lines.length > 0 && { processes: lines.join('\n') };
  if (language === 'command')
    return { ...processes, note: 'A command has no stack. These are the processes of its slot.' };
  const before = worker.runtime.readPosition();
  // The handler of the signal reads the frames without a lock. That is safe only while the interpreter stands still.
  const isStuck = (): boolean => worker.alive && isDeepStrictEqual(before, worker.runtime.readPosition());
  const reply = await worker.questions.askStack(item, () =>
    language === 'python' && isStuck() ? root?.pid : undefined,
  );
  const note =
    'The worker does not reply. It is very busy, or a native call blocks it, such as execSync in JavaScript.';
  return { ...(reply ?? { note }), ...processes };
}
