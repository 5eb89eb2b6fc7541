import { type ItemFailure, batchFailuresMax, limits } from '@das/contracts';
import { fitFailures } from './batch-failures.js';

const createFailures = (length: number, fields: Partial<ItemFailure>): ItemFailure[] =>
  Array.from({ length }, (_, item) => ({ code: 'ITEM_RAISED', message: 'bad row', item, ...fields }));

describe('the failures of a batch', () => {
  it('stay complete if they fit', () => {
    const failures = createFailures(500, { traceback: 't'.repeat(1_000) });
    expect(fitFailures(failures)).toEqual(failures);
  });

  it('lose their tracebacks before their messages, except for the first', () => {
    const failures = createFailures(500, { traceback: 't'.repeat(8_000), hint: 'h' });
    expect(fitFailures(failures)).toEqual([failures[0], ...createFailures(500, { hint: 'h' }).slice(1)]);
  });

  it('fit into a message next to a page of results, and keep the decision about their retry', () => {
    const fitted = fitFailures(createFailures(batchFailuresMax, { message: '😀\u0000'.repeat(600), retry: false }));
    expect(Buffer.byteLength(JSON.stringify(fitted))).toBeLessThan(limits.payloadBytesMax - limits.pageBytesMax);
    expect(fitted.at(-1)).toMatchObject({ message: expect.stringMatching(/^😀/), retry: false });
  });
});
