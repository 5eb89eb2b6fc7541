import type { Migration } from '../migration.js';

/** Keeps the finished items of a running part from running again after the loss of its node. */
export const checkpoints: Migration = {
  name: 'Checkpoints_1799985600000',
  statements: [
    'alter table open_parts add column checkpoint text, add column checkpoint_end bigint',
    `comment on column open_parts.checkpoint is
      'JSON: the failures and the further outcomes of a running attempt, and the run whose rows in staged_outputs have its results. Null without a checkpoint.'`,
    `comment on column open_parts.checkpoint_end is
      'The end of the items that the checkpoint covers without a gap. They do not run again.'`,
  ],
};
