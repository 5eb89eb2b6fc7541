import type { Migration } from '../migration.js';

/** Lets a job remember that a deleted retry has possibly finished some of its items. */
export const deletedRetries: Migration = {
  name: 'DeletedRetries_1799884800000',
  statements: [
    'alter table jobs add column deleted_retry integer',
    `comment on column jobs.deleted_retry is 'The highest number among the deleted retries of the job, or null.'`,
    `comment on column submission_keys.owner is
      'The user who sent the key. If another tenant of the user had the key first, a space and the tenant follow.'`,
  ],
};
