import { KeyedBody, parseKey } from './idempotency-key.js';
import { parseSubmission } from './parse-submission.js';

const text = 'def map(item): return item\n';
const items = (...lines: string[]) => new TextEncoder().encode(lines.map((line) => `${line}\n`).join(''));
const digest = (more: object, ...pieces: Uint8Array[]): string => {
  const body = new KeyedBody('k', parseSubmission({ code: { text }, ...more }));
  for (const piece of pieces) body.addItems(piece);
  return body.getKey().digest;
};

describe('the identity of a submission', () => {
  const whole = digest({ params: { a: 1 } }, items('1', '2'));

  it('depends neither on the blocks of its items nor on explicit default values', () => {
    expect(digest({ params: { a: 1 } }, items('1'), items('2'))).toBe(whole);
    expect(digest({ params: { a: 1 }, code: { text, filename: 'job.py', language: 'python' } }, items('1', '2'))).toBe(
      whole,
    );
  });

  it("depends neither on the caller's context nor on its zone and locale", () => {
    const caller = { callerContext: { request: 2 }, surroundings: { TZ: 'Asia/Tokyo', LANG: 'ja_JP.UTF-8' } };
    expect(digest({ params: { a: 1 }, ...caller }, items('1', '2'))).toBe(whole);
  });

  it('does not depend on the machine of its client', () => {
    const origin = { client: '0@web-2', sources: [{ role: 'script', folder: '/app', path: 'job.py', readAt: 5 }] };
    expect(digest({ params: { a: 1 }, origin }, items('1', '2'))).toBe(whole);
  });

  it.each([
    ['NODE_ENV', { params: { a: 1 }, surroundings: { NODE_ENV: 'production' } }, [items('1', '2')]],
    ['items', { params: { a: 1 } }, [items('1', '3')]],
    ['one item more', { params: { a: 1 } }, [items('1', '2', '3')]],
    ['the border of two items', { params: { a: 1 } }, [items('12')]],
    ['params', { params: { a: 2 } }, [items('1', '2')]],
    ['limits', { params: { a: 1 }, retries: 5 }, [items('1', '2')]],
    ['the script', { params: { a: 1 }, code: { text: `${text}#` } }, [items('1', '2')]],
    ["the script's name", { params: { a: 1 }, code: { text, filename: 'a.py' } }, [items('1', '2')]],
    ['the range', { params: { a: 1 }, input: { range: [0, 2] } }, [items('1', '2')]],
  ])('depends on %s', (_, more, pieces) => {
    expect(digest(more, ...pieces)).not.toBe(whole);
  });

  describe('with the scope of the input', () => {
    const base = { idempotencyScope: 'input', params: { a: 1 }, context: { call: 'Rows.save' } };
    const first = digest(base, items('1', '2'));

    it.each([
      ['the script', { code: { text: `${text}#` } }],
      ['the options', { retries: 5, metadata: { user: 7 }, env: { URL: 'postgres://new' } }],
      ['the way in which the items arrive', { input: { format: 'ndjson' } }],
    ])('does not depend on %s', (_, more) => {
      expect(digest({ ...base, ...more }, items('1', '2'))).toBe(first);
    });

    it.each([
      ['items', {}, items('1', '3')],
      ['params', { params: { a: 2 } }, items('1', '2')],
      ['the context', { context: { call: 'Rows.remove' } }, items('1', '2')],
      ['the range', { input: { range: [0, 2] } }, items('1', '2')],
      ['the scope', { idempotencyScope: 'submission' }, items('1', '2')],
    ])('depends on %s', (_, more, lines) => {
      expect(digest({ ...base, ...more }, lines)).not.toBe(first);
    });
  });

  it('accepts keys as plain text and as structured fields', () => {
    expect(parseKey('8e03978e')).toBe('8e03978e');
    expect(parseKey('"8e03978e"')).toBe('8e03978e');
    for (const key of ['', '""', 'a b', 'é', 'x'.repeat(256)])
      expect(() => parseKey(key)).toThrow('the Idempotency-Key is not valid');
  });
});
