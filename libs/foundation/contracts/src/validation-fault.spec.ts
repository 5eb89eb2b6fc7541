import { z } from 'zod';
import { submissionSchema } from './api-bodies.js';
import { parseValid } from './validation-fault.js';

describe('an unknown field', () => {
  const limits = z.strictObject({ timeoutMs: z.int() }).optional();
  const schema = z.strictObject({ waitMs: z.int().optional(), limits });

  it.each([
    [{ wait: 1 }, 'op: there is no field wait; did you mean waitMs?'],
    [{ limit: 1 }, 'op: there is no field limit; did you mean limits?'],
    [{ limits: { timeoutMs: 1, timeout: 1 } }, 'op: there is no field limits.timeout; did you mean timeoutMs?'],
    [{ timeout: 1 }, /there is no field timeout$/],
  ])('gets a suggestion if a field beside it is similar: %j', (value, message) => {
    expect(() => parseValid(schema, value, 'op')).toThrow(message);
  });
});

it.each([
  [{ secondAttempts: false }, 'there is no field secondAttempts; its name is now speculativeAttempts'],
  [
    { series: { jobs: [{ job: 'a', hasBegunOnCopy: true }] } },
    'there is no field series.jobs.0.hasBegunOnCopy; its name is now hasBegunRemotely',
  ],
])('refuses a field of 0.2.0 with its new name: %j', (fields, message) => {
  expect(() => parseValid(submissionSchema, { code: { text: 'x' }, ...fields }, 'op')).toThrow(message);
});
