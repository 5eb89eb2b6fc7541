import { type NodeReport, type NodeRow, instanceReportEveryMs } from '@das/contracts';

/** An instance that has missed five reports is dead (ms). A single report can be slow, for example if it went to a store that has failed. */
const silentMsMax = 5 * instanceReportEveryMs;

/** The report in the row of a node. `seenAt` is in ms since 1970, by the clock of the database. */
export type StoredReport = NodeReport & {
  readonly instances?: Readonly<Record<string, { readonly seenAt: number; readonly hasLeft: boolean }>>;
};

/** Adds the report of one service to that of its node. `hasLeft` concerns only this service, because the others may continue. */
export function addInstanceReport(
  stored: StoredReport | undefined,
  service: string,
  { hasLeft = false, ...facts }: NodeReport,
  now: number,
): StoredReport {
  return { ...stored, ...facts, instances: { ...stored?.instances, [service]: { seenAt: now, hasLeft } } };
}

/** Converts a stored report to the fields of a listed node, with the state that each instance has at `now`. */
export function deriveInstanceStates(
  stored: StoredReport | undefined,
  now: number,
): Pick<NodeRow, 'report' | 'instances'> {
  if (stored === undefined) return {};
  const { instances, ...report } = stored;
  if (instances === undefined) return { report };
  return {
    report,
    instances: Object.entries(instances).map(([service, { seenAt, hasLeft }]) => {
      if (hasLeft) return { service, state: 'left' };
      return { service, state: now - seenAt > silentMsMax ? 'dead' : 'alive' };
    }),
  };
}
