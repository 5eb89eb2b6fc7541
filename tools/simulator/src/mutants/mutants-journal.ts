import type { JournalScan, Recovery } from '@das/local-workspaces';
import type { Mutation } from '../cluster/mutation.js';
import {
  remoteNodeDiesBeforeCommit,
  localNodePauses,
  slowPartIsTakenBack,
  submitterLosesPower,
  takeBackIsLate,
} from './directed-default-mode.js';
import type { Mutant } from './mutant.js';

const changeFindings = (change: (findings: JournalScan) => Partial<JournalScan>): Mutation => ({
  wrapRecovery: (real) => (part, findings) => real(part, { ...findings, ...change(findings) }),
});
const changeRecovery = (change: Partial<Recovery>): Mutation => ({
  wrapRecovery: (real) => (part, findings) => ({ ...real(part, findings), ...change }),
});

export const journalMutants: Readonly<Record<string, Mutant>> = {
  'a later attempt runs the items that a journal has finished': {
    mutation: changeRecovery({ finished: [] }),
    directed: localNodePauses,
  },
  'no note names an interrupted item': { mutation: changeRecovery({ notes: [] }), directed: localNodePauses },
  'a worker ignores the stop file': { mutation: { ignoresStopFile: true }, directed: localNodePauses },
  'a later attempt runs a part that a remote worker has returned': {
    mutation: { ignoresRecords: true },
    directed: remoteNodeDiesBeforeCommit,
  },
  'a remote worker agrees to a take-back after it has requested the replay': {
    mutation: { agreesAlways: true },
    directed: takeBackIsLate,
  },
  'a remote worker confirms a take-back before its worker has exited': {
    mutation: { confirmsEarly: true },
    directed: slowPartIsTakenBack,
  },
  'a journal counts as complete after a power cut': {
    mutation: changeFindings(({ journals, boot }) => ({
      journals: journals.map((one) => ({ ...one, isIntact: true, head: one.head && { ...one.head, boot } })),
    })),
    directed: submitterLosesPower,
  },
};
