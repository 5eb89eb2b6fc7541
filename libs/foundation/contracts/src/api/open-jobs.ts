import { z } from 'zod';
import { jobStateSchema } from '../job.js';
import { limits } from '../values/limits.js';
import { extensionHeaders } from '../access/extension.js';
import { defineApiOperation, defineRoute } from './define.js';
import { digest, ofJob, text, wholeNumber } from './fields.js';

const adding = {
  summary:
    'Add items to an open job, and renew its lease. The request can be repeated. If other items have these numbers, ' +
    'or earlier items are missing: ITEMS_CONFLICT, with the next number in `expected`. If the job is sealed or has ' +
    'ended: JOB_CLOSED. After these errors, nothing was added.',
  scope: 'submit',
  reply: z.object({ items: wholeNumber.describe('number of items that the job has now') }),
} as const;
const from = wholeNumber.describe('number of the first item; the first item of a job has the number 0');
const objects = z.array(digest).max(limits.objectsPerSubmissionMax);
const objectsMeaning = 'stored objects that the items need; they are kept as long as the job';

export const addItems = defineRoute({
  ...adding,
  http: 'POST /v1/jobs/{id}/items',
  headers: z.object(extensionHeaders),
  request: ofJob.extend({
    from,
    objects: text
      .transform((list) => (list === '' ? [] : list.split(',')))
      .pipe(objects)
      .optional()
      .describe(`${objectsMeaning} (SHA-256, separated by commas)`),
  }),
  upload: { 'application/x-ndjson': text.describe('one JSON value on each line, at most 1 MiB in total') },
});

export const addItemsOverNats = defineApiOperation('jobs.add', {
  ...adding,
  request: ofJob.extend({ from, items: z.array(z.unknown()), objects: objects.optional().describe(objectsMeaning) }),
});

export const sealJob = defineApiOperation('jobs.seal', {
  summary:
    'Declare the items of an open job complete, and renew its lease. The job then ends like any other. The request can be repeated.',
  http: 'POST /v1/jobs/{id}/seal',
  scope: 'submit',
  request: ofJob.extend({ items: wholeNumber.describe('number of items that the client has added') }),
  inQuery: true,
  reply: adding.reply,
});

export const renewLease = defineApiOperation('jobs.lease', {
  summary: 'Renew the lease of an open job. A job whose lease runs out is cancelled.',
  http: 'PUT /v1/jobs/{id}/lease',
  scope: 'submit',
  request: ofJob.extend({
    rejected: wholeNumber
      .optional()
      .describe('number of results so far that stand for errors; the views of the job count them as failed items'),
  }),
  inQuery: true,
  reply: adding.reply.extend({ state: jobStateSchema, sealed: z.boolean() }),
});
