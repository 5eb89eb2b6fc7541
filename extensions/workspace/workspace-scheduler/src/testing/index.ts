import type { AssignerConfig } from '@das/scheduler';
import { type AssignerState, type TrackedJob, toStoredFit } from '@das/scheduler/core';
import * as testing from '@das/scheduler/testing';
import { workspaceScheduler } from '../core/extension.js';
import { WorkspaceJob } from '../core/workspace-job.js';

/** Describes the derived values that are wrong, including those of workspace jobs. */
export const listInconsistencies = (state: AssignerState): string[] => testing.listInconsistencies(state, compareJob);

function compareJob(job: TrackedJob): testing.Comparison[] {
  if (!(job instanceof WorkspaceJob)) return [];
  const { record, parts, fits } = job;
  const open = [...parts.values()];
  const suspected = open.flatMap((part) => parts.getPlace(part).pin?.suspicion?.node ?? []);
  const running = open.filter((part) => part.live.has(part.lastAttempt)).map((part) => parts.getPlace(part));
  const remote = [...fits.limited.values()].filter((fit) => !['untried', 'local'].includes(toStoredFit(fit).kind));
  return [
    ...[...new Set([...suspected, ...parts.suspicions.keys()])].map((node): testing.Comparison => [
      `suspicions of ${node}`,
      parts.suspicions.get(node) ?? 0,
      suspected.filter((one) => one === node).length,
    ]),
    [
      `pinned trials of ${record.spec.job}`,
      running.filter(({ remoteUse, pin }) => remoteUse === 'trial' && pin).length,
      0,
    ],
    [`forbidden remote runs of ${record.spec.job}`, job.workspace.mayRunRemotely ? 0 : remote.length, 0],
  ];
}

/** Runs the assigner with this extension. @internal */
export class Scenario extends testing.Scenario {
  constructor(config?: Partial<AssignerConfig>) {
    super(config, workspaceScheduler, listInconsistencies);
  }
}
