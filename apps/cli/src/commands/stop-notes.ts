import { type ClusterState, signalProcess } from '@das/cluster-home';
import type { Context, GlobalOptions } from '../context.js';

export interface StopOptions extends GlobalOptions {
  readonly now?: boolean;
}

/** Asks a supervisor or a node to stop. With `--now`, it does not wait for its running items. */
export function requestStop(pid: number, { now }: StopOptions): void {
  signalProcess(pid, 'SIGTERM');
  if (now === true) signalProcess(pid, 'SIGINT');
}

/** Returns a function that prints each new note of the nodes about the items that their stop waits for, or interrupts. */
export function followStop(
  { note, options }: Pick<Context<StopOptions>, 'note' | 'options'>,
  command: string,
): (nodes: ClusterState['nodes']) => void {
  const printed = new Set<string>();
  return (nodes) => {
    for (const { name, report } of nodes) {
      const text = `${name} ${report?.stopNote}`;
      if (report?.stopNote === undefined || printed.has(text)) continue;
      note(
        printed.size === 0 && options.now !== true ? `${text}; \`${command} --now\` interrupts running items` : text,
      );
      printed.add(text);
    }
  };
}
