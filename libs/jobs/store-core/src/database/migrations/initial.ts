import type { Migration } from '../migration.js';
import { accessTables } from './initial/access.js';
import { coordinationTables } from './initial/coordination.js';
import { jobTables } from './initial/jobs.js';
import { objectTables } from './initial/objects.js';
import { operationTables } from './initial/operation.js';
import { outputTables } from './initial/outputs.js';
import { partTables } from './initial/parts.js';

/** The first tables. docs/internals/schema.md shows them together with all later changes. */
export const initial: Migration = {
  // Databases and backups record this name, so it must stay, although its digits were once a digest of the statements.
  name: 'Initial_d58da05c_1763769600000',
  statements: [
    ...jobTables,
    ...partTables,
    ...outputTables,
    ...objectTables,
    ...coordinationTables,
    ...accessTables,
    ...operationTables,
  ],
};
