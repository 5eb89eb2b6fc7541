import { type OptionUnit, optionFields, optionUnits, resourceLimitsSchema } from '@das/contracts';
import * as fc from 'fast-check';
import { parseJobOptions, parseOptionText, parsePlacement } from './options.js';
import { UsageError } from './parse.js';

const parse = (unit: OptionUnit, text: string): unknown => parseOptionText({ flag: '--x', unit }, text);

describe('the options of a job on the command line', () => {
  it.each<[OptionUnit, string, unknown]>([
    ['size', '1000', 1000],
    ['size', '512M', 512 * 2 ** 20],
    ['size', '1.5g', 1.5 * 2 ** 30],
    ['size', '64KiB', 65_536],
    ['size', '2TB', 2 * 2 ** 40],
    ['duration', '500ms', 500],
    ['duration', '2m', 120_000],
    ['duration', '1.5h', 5_400_000],
    ['duration', '30d', 2_592_000_000],
    ['duration', '7', 7_000],
    ['share', '0.5%', '0.5%'],
    ['share', '100 %', '100%'],
    ['share', '12', 12],
  ])('accept the %s %s', (unit, text, value) => expect(parse(unit, text)).toBe(value));

  it.each<[OptionUnit, string[]]>([
    ['size', ['', 'much', '5X', '-1', '1e3']],
    ['duration', ['', 's', '-1s', '10 s', '10w', '1e3']],
    ['share', ['', '101%', '-1', 'some']],
    ['count', ['', '-1', '1.5', '1e2']],
  ])('reject an invalid %s', (unit, texts) => {
    for (const text of texts) expect(() => parse(unit, text)).toThrow(UsageError);
  });

  it.each(['size', 'duration', 'count'] as const)('print every %s so that it is parsed to the same value', (unit) =>
    fc.assert(
      fc.property(fc.nat(10_000), fc.constantFrom(1, 1000, 1024, 60_000, 2 ** 30), (count, factor) => {
        expect(parse(unit, optionUnits[unit].format(count * factor))).toBe(count * factor);
      }),
    ),
  );

  it('are converted for the API, and omitted if they are not given', () => {
    expect(parseJobOptions({})).toEqual({});
    const given = { memory: '64M', cpuTime: '60s', retries: '0', network: true, outputFormat: 'json', node: 'a' };
    expect(parseJobOptions(given)).toEqual({
      limits: { memoryBytes: 64 * 2 ** 20, cpuMs: 60_000 },
      retries: 0,
      network: true,
      command: { results: 'json' },
      placement: { name: ['a'] },
    });
  });

  it('include a flag for each limit of the API', () => {
    const paths = Object.keys(resourceLimitsSchema.shape).map((name) => `limits.${name}`);
    expect(optionFields.map(({ path }) => path)).toEqual(expect.arrayContaining(paths));
  });
});

describe('the placement on the command line', () => {
  const id = '71382ed1-6c0c-4a2f-9a51-0ec1b5a1d5b3';
  it.each([
    [{}, undefined],
    [{ node: 'node-2,node-3' }, { name: ['node-2', 'node-3'] }],
    [{ node: id }, { id: [id] }],
    [{ label: ['gpu=a100,h100', 'ssd'] }, { gpu: ['a100', 'h100'], ssd: [] }],
    [
      { node: 'a', label: ['zone=x'] },
      { name: ['a'], zone: ['x'] },
    ],
  ])('%j means %j', (options, placement) => expect(parsePlacement(options)).toEqual(placement));

  it.each([
    { node: ',' },
    { node: 'node-1,0a1b2c3d-0000-4000-8000-000000000000' },
    { label: ['=x'] },
    { label: ['gpu='] },
    { label: ['gpu=a', 'gpu=b'] },
  ])('is rejected: %j', (options) => expect(() => parsePlacement(options)).toThrow());
});
