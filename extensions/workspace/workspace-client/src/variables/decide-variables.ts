/* Lets no environment variable leave this machine without a decision, and no item run without one (ADR 29). */
import { hash } from 'node:crypto';
import { appendFileSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type NodeChoice, type Variables, api, listWantedHosts, mayRunOn } from '@das/contracts';
import type { ClusterClient } from '@das/api-client';
import { UsageError, shortenPath, tryOr } from '@das/kernel';
import {
  type PrivateVariables,
  type VariableDecision,
  type VariableJob,
  type WorkspaceManifest,
  findPrivateVariables,
  formatDecisions,
  parseDecisions,
  parseVariableAnswer,
} from '@das/local-workspaces';
import { explainStay, formatVariableQuestion } from './variable-question.js';

/** The machines that could run a job. */
export interface Machines {
  readonly hasOthers: boolean;
  readonly hasOwnSlot: boolean;
}

export interface Deciding {
  /** The user's folder, which has the saved decisions. */
  readonly home: string;
  readonly isProgram: boolean;
  /** Is called only if the job has a private variable. */
  readonly findMachines: () => Promise<Machines>;
  /** Returns the line that the person has typed, or undefined if there is no terminal or no answer. */
  readonly ask: (question: string) => Promise<string | undefined>;
}

export interface Decided {
  readonly grants: WorkspaceManifest['grants'];
  /** Set if other machines could have helped. It says what to add. */
  readonly note?: string;
}

/** Returns the grants of a job with the decisions on its variables. @throws UsageError if it can run nowhere; the errors of `deciding`. */
export async function decideVariables(
  given: VariableJob & Pick<WorkspaceManifest, 'cluster'>,
  { home, isProgram, findMachines, ask }: Deciding,
): Promise<Decided> {
  const { omitted: _, kept: __, ...grants } = given.grants;
  const job = { ...given, grants };
  const others = readSetting(job.variables);
  const file = join(home, '.config/das/variables', hash('sha256', job.cluster).slice(0, 16));
  const saved = parseDecisions(tryOr(() => readFileSync(file, 'utf8'), ''));
  let found = findPrivateVariables(job, saved, others);
  if (listKept(found).length + found.omitted.length === 0) return { grants };
  if (others === 'omit' && found.needed.length === 0) return { grants: { ...grants, omitted: found.omitted } };
  const { hasOthers, hasOwnSlot } = await findMachines();
  // An answer about other machines takes nothing from a job that has none. A machine that joins later then gets no item.
  if (!hasOthers) return { grants: { ...grants, kept: [...listKept(found), ...found.omitted] } };
  if (found.undecided.length > 0) {
    const line = await ask(formatVariableQuestion(found.undecided, shortenPath(file, home)));
    const answered = parseVariableAnswer(found.undecided, line) ?? new Map();
    if (answered.size > 0) save(file, formatDecisions(answered));
    found = findPrivateVariables(job, new Map([...saved, ...answered]), others);
  }
  const decided = { ...grants, omitted: found.omitted, kept: listKept(found) };
  if (decided.kept.length === 0) return { grants: decided };
  const { reason, hint } = explainStay(found, isProgram);
  if (hasOwnSlot) return { grants: decided, note: `the job stays on this machine, because ${reason}; ${hint}` };
  throw new UsageError(`${reason}, so the job must stay on this machine, which has no slot for it`, { hint });
}

const listKept = ({ undecided, needed }: PrivateVariables): string[] => [...undecided, ...needed];

function readSetting({ DAS_SEND_VARIABLES: value = '' }: Variables): VariableDecision | undefined {
  if (value === '') return undefined;
  if (value === 'all' || value === 'none') return value === 'all' ? 'send' : 'omit';
  throw new UsageError('DAS_SEND_VARIABLES must be all or none', { hint: 'to send one variable, add --env NAME' });
}

/** The first newline ends a line that the person has left open in an editor. */
function save(file: string, lines: string): void {
  try {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    appendFileSync(file, `\n${lines}`, { mode: 0o600 });
  } catch (error) {
    throw new UsageError(`your answer cannot be saved in ${file} (${(error as NodeJS.ErrnoException).code})`, {
      hint: 'make that file writable, or set DAS_SEND_VARIABLES to all or none',
    });
  }
}

/** What the submitter's machine knows about its cluster. */
export interface OwnPlace {
  readonly ownNodes: readonly string[];
  /** The hosts that all jobs use. They may not have joined yet. */
  readonly savedHosts: readonly string[];
  /** The client reaches the cluster at a loopback address. */
  readonly isLoopback: boolean;
}

/** Returns which machines the options of a job select. Never rejects: if the nodes are unknown, they refuse the job themselves. */
export async function findMachines(
  client: Pick<ClusterClient, 'call'>,
  choice: NodeChoice,
  { ownNodes, savedHosts, isLoopback }: OwnPlace,
): Promise<Machines> {
  // Another supervisor, such as systemd or Compose, can run nodes of this machine.
  if (ownNodes.length === 0 && isLoopback) return { hasOthers: false, hasOwnSlot: true };
  const { nodes } = await client.call(api.listNodes, {}).catch(() => ({ nodes: [] }));
  const mayRun = (name: string): boolean => {
    const node = nodes.find((one) => one.name === name);
    // A node that is down is not listed, and the job waits for it.
    return node?.slots !== 0 && mayRunOn(choice, node ?? { name });
  };
  const others = [...nodes.map(({ name }) => name), ...savedHosts].filter(mayRun);
  return {
    hasOthers: [...others, ...listWantedHosts(choice)].some((name) => !ownNodes.includes(name)),
    hasOwnSlot: ownNodes.some(mayRun),
  };
}
