import type { Migration } from '../migration.js';

/** Lets the items of small jobs share a worker. */
export const places: Migration = {
  name: 'Places_1799712000000',
  statements: [
    'alter table open_parts add column runs_alone boolean not null default false',
    `comment on column open_parts.runs_alone is
      'True if the part is the retry of an item whose worker has died while it ran items of other jobs too.'`,
  ],
};
