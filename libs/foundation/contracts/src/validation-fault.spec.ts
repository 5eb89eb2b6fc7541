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

it('refuses an unknown field of an earlier job in a series, because ignoring it could run an item twice', () => {
  const submission = { code: { text: 'x' }, series: { jobs: [{ job: 'a', hasBegun: true }] } };
  expect(() => parseValid(submissionSchema, submission, 'op')).toThrow('there is no field series.jobs.0.hasBegun');
});
