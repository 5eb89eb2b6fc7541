import type { Step } from '@das/local-workspaces/core';

/** The text names this number of steps. */
const shownMax = 5;

function describe(step: Step): string {
  const { path } = step;
  switch (step.kind) {
    case 'folder':
      return `create the folder ${path}`;
    case 'rename':
      return `rename ${step.from} to ${path}`;
    case 'remove':
      return `remove ${path}`;
    case 'place':
      return `rename ${step.staged} to ${path}`;
    case 'write':
      return `write the first ${step.ranges.reduce((sum, [, bytes]) => sum + bytes, 0)} bytes of ${step.staged} into ${path}`;
    case 'append':
      return `append the first ${step.dataBytes} bytes of ${step.staged} to ${path}`;
    case 'attributes':
      return `set the mode or the times of ${path}`;
  }
}

/** Describes the real files after the step with the index `failed` has failed. Without it, the replay has stopped at an unknown step. */
export function explainFailure(steps: readonly Step[], failed: number | undefined, reason: string): string {
  const rest = steps.slice(failed ?? 0);
  const more = rest.length > shownMax ? `; and ${rest.length - shownMax} more` : '';
  const list = `${rest.slice(0, shownMax).map(describe).join('; ')}${more}`;
  const state =
    failed === undefined
      ? `their return has stopped (${reason}). These changes may remain`
      : `only ${failed} of their ${steps.length} changes were made, because the next one has failed (${reason}). These remain`;
  return `the items have run, but ${state}: ${list}`;
}
