/* The heads that the Python worker reads. `node tools/generate-docs.mjs` turns each export into a `TypedDict` of das_worker/heads.py. */
import type { BlockHead, CommandSpec } from '@das/contracts';
import type { WordTemplate } from '../command/placeholders.js';
import type { ShellTemplate } from '../command/shell-template.js';
import type { ScriptJob } from '../ports/script.js';
import type { WorkHead } from '../protocol/executor-messages.js';

export type { InspectHead, PlaceHead } from '../protocol/executor-messages.js';
export type ScriptHead = Omit<ScriptJob, 'command'>;

/** A command with parsed placeholders. */
export interface CommandHead extends ScriptHead, Pick<ShellTemplate, 'variables'> {
  readonly command: CommandSpec;
  readonly words: readonly WordTemplate[];
  /** The text in parts, which the worker repeats for the values of an item. */
  readonly groups?: readonly string[];
  readonly runsItems?: boolean;
}

export type MapHead = Extract<WorkHead, { kind: 'map' }>;
export type SplitHead = Extract<WorkHead, { kind: 'split' }>;
export type ReduceHead = Extract<WorkHead, { kind: 'reduce' }>;
export type GatherHead = Extract<WorkHead, { kind: 'gather' }>;
export type MainHead = Extract<WorkHead, { kind: 'main' }>;
export type StoredBlock = BlockHead;
