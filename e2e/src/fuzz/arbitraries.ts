import * as fc from 'fast-check';

/** A request to POST /v1/jobs. */
export interface FuzzCase {
  readonly type: string;
  readonly body: string;
}

/** Generates texts that people or programs could write: plain text, any alphabet, control characters, lone surrogates and separators. */
const text = fc.oneof(
  fc.string({ maxLength: 30 }),
  fc.string({ unit: 'binary', maxLength: 30 }),
  fc.constantFrom(
    '',
    ' ',
    '.',
    '..',
    '/',
    'a/..',
    '../../etc/passwd',
    '\0',
    'a\0b',
    '\ud800',
    '\r\n',
    '\x1b[2J',
    '\ufeff',
  ),
  fc.constantFrom('__proto__', 'constructor', 'null', '-1', '1e999', '${HOME}', '%00', "';--", 'x'.repeat(300)),
);

/** Generates the beginning of a script, before its functions. */
const head = fc.oneof(
  fc.constantFrom(
    '',
    '\ufeff',
    '#!/usr/bin/env python3\n',
    '# -*- coding: latin-1 -*-\n',
    '# coding: nonsense\n',
    '"""\n',
    '\t',
  ),
  fc.constantFrom(
    'from functools import reduce\n',
    'import das\n',
    'import nowhere\n',
    'raise SystemExit(3)\n',
    '1/0\n',
  ),
  fc.constantFrom(
    `x = ${'('.repeat(300)}1${')'.repeat(300)}\n`,
    `x = ${'-'.repeat(5_000)}1\n`,
    `# ${'x'.repeat(50_000)}\n`,
  ),
  text.map((comment) => `# ${comment}\n`),
  text.map((line) => `${line}\n`),
  text.map((value) => `x = ${JSON.stringify(value)}\n`),
);

const functions = fc.constantFrom(
  'def map(item): return item\n',
  'def map(item, params): return [item, params]\n',
  'def map(item): raise ValueError(item)\n',
  'def map(item): return object()\n',
  'def map(item): yield item\n',
  'def main(params): return params\n',
  'def main(): print("\\0\\x1b[2J")\n',
  'def split(params):\n    yield from range(3)\ndef map(item): return item\n',
  'def split(params): return 7\ndef map(item): return item\n',
  'def map(item): return item\ndef gather(results): return len(list(results))\n',
  'def map(item): yield str(item), 1\ndef reduce(key, values): return key, sum(values)\n',
  'map = 3\n',
  'def map(item)\n',
  '',
);

const json = fc.oneof(fc.jsonValue({ maxDepth: 3 }), text, fc.double(), fc.bigInt().map(Number));

const input = fc.oneof(
  { arbitrary: fc.record({ items: fc.array(json, { maxLength: 5 }) }), weight: 5 },
  {
    arbitrary: fc
      .tuple(fc.integer(), fc.integer({ min: -3, max: 20 }))
      .map(([from, n]) => ({ range: [from, from + n] })),
    weight: 2,
  },
  { arbitrary: fc.constant(undefined), weight: 2 },
  {
    arbitrary: fc.constantFrom({ format: 'ndjson' }, { range: [0, 2 ** 60] }, { range: [0.5, 1] }, { items: 1 }, {}),
    weight: 1,
  },
  { arbitrary: json, weight: 1 },
);

const script = fc.tuple(head, functions).map(([before, defined]) => ({ text: before + defined }));
const strangeCode = fc.record(
  {
    filename: fc.oneof(fc.constantFrom('job.py', 'job.js', 'job.ts', 'job.sh'), text),
    language: fc.oneof(fc.constantFrom('python', 'javascript', 'command', 'cobol'), text),
    entry: text,
    bundle: fc.oneof(fc.constant('0'.repeat(64)), text),
  },
  { requiredKeys: [] },
);
const code = fc.oneof(
  { arbitrary: script, weight: 4 },
  { arbitrary: fc.tuple(script, text).map(([given, filename]) => ({ ...given, filename })), weight: 2 },
  { arbitrary: fc.tuple(script, strangeCode).map(([given, more]) => ({ ...given, ...more })), weight: 1 },
);

/** Generates the options of a job. Valid values are small, so that every job ends soon. */
const options = fc.record(
  {
    name: text,
    params: fc.dictionary(text, json, { maxKeys: 4 }),
    retries: fc.constantFrom(0, 1, -1, 0.5, '1'),
    tolerate: fc.oneof(fc.constantFrom(0, 3, '5%', '101%', '%', -1), text),
    timeoutMs: fc.constantFrom(5_000, 0, 1e99),
    itemsPerPart: fc.constantFrom(1, 7, 0),
    priority: fc.constantFrom(1, 1_000, 1_001),
    concurrency: fc.constantFrom(1, 0),
    buckets: fc.constantFrom(1, 3, 1_025),
    network: fc.constantFrom(true, false, 'yes'),
    venv: fc.oneof(fc.constantFrom('/nowhere', '/etc', '/..'), text),
    command: fc.oneof(
      fc.record({ run: fc.constantFrom('shell', 'words', 'file'), words: fc.array(text, { maxLength: 3 }) }),
      json,
    ),
    limits: json,
    colour: json,
  },
  { requiredKeys: [] },
);
/** Generates at most two options. If there were more, one invalid option would usually hide the effects of the others. */
const fewOptions = fc
  .tuple(options, fc.oneof(fc.constant([]), fc.array(fc.nat(13), { maxLength: 2 })))
  .map(([all, kept]) => {
    const entries = Object.entries(all);
    return Object.fromEntries(kept.flatMap((index) => entries.slice(index, index + 1)));
  });

const submission = fc.tuple(code, input, fewOptions).map(([given, items, rest]) => ({
  code: given,
  ...(items === undefined ? {} : { input: items }),
  ...rest,
}));

const asJson = (body: string): FuzzCase => ({ type: 'application/json', body });
const boundary = 'fuzz-boundary';
const part = (name: string, content: string): string =>
  `--${boundary}\r\nContent-Disposition: form-data; name="${name}"; filename="job.py"\r\n\r\n${content}\r\n`;
const multipart = (parts: string): FuzzCase => ({ type: `multipart/form-data; boundary=${boundary}`, body: parts });

export const fuzzCase: fc.Arbitrary<FuzzCase> = fc.oneof(
  { arbitrary: submission.map((value) => asJson(JSON.stringify(value))), weight: 8 },
  // A JSON body in which some characters are replaced by other text.
  {
    arbitrary: fc.tuple(submission, fc.nat(400), text).map(([value, at, junk]) => {
      const whole = JSON.stringify(value);
      return asJson(whole.slice(0, at) + junk + whole.slice(at + junk.length));
    }),
    weight: 1,
  },
  {
    arbitrary: fc
      .tuple(
        head,
        functions,
        fewOptions,
        fc.array(
          fc.oneof(
            json.map((item) => JSON.stringify(item)),
            text,
          ),
          { maxLength: 4 },
        ),
        fc.constantFrom('ndjson', 'lines'),
      )
      .map(([before, defined, rest, items, format]) =>
        multipart(
          `${part('spec', JSON.stringify({ ...rest, input: { format } }))}${part('code', before + defined)}${part('input', items.join('\n'))}--${boundary}--\r\n`,
        ),
      ),
    weight: 2,
  },
);
