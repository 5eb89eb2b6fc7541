import type { Migration } from '../migration.js';
import { checks } from './readable-schema/checks.js';
import { clusterComments } from './readable-schema/cluster-comments.js';
import { dataComments } from './readable-schema/data-comments.js';
import { jobComments } from './readable-schema/job-comments.js';
import { partComments } from './readable-schema/part-comments.js';
import { viewComments } from './readable-schema/view-comments.js';
import { views } from './readable-schema/views.js';

/**
 * Lets an engineer read the database with `psql` (docs/internals/database.md). It reads and changes no rows, so its duration does not
 * depend on the size of the database. The checks come last, because their locks block running nodes until the migration has committed.
 */
export const readableSchema: Migration = {
  name: 'ReadableSchema_1799107200000',
  statements: [
    ...jobComments,
    ...partComments,
    ...dataComments,
    ...clusterComments,
    ...views,
    ...viewComments,
    ...checks,
  ],
};
