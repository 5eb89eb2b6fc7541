import type { JobSpec, Submission } from '@das/contracts';
import { checkOptions } from './check-options.js';

const check = (limits: object, language: JobSpec['language']) => () =>
  checkOptions({ limits } as Submission, { language, functions: { map: true }, input: { kind: 'blocks' } } as JobSpec);

describe.each([{ cpuMs: 1_000 }, { fileBytes: 1_024 }])('the limit %j', (limits) => {
  it('is refused for JavaScript, whose workers cannot set it', () => {
    expect(check(limits, 'javascript')).toThrow('applies only to Python scripts, commands and programs');
  });

  it.each(['python', 'command'] as const)('is accepted for %s', (language) => {
    expect(check(limits, language)).not.toThrow();
  });
});

it.each<[Partial<Submission>, JobSpec['language'], string | undefined]>([
  [{ itemsPerSlot: 5, itemsPerPart: 4 }, 'python', 'cannot provide 5 items'],
  [{ itemsPerSlot: 5, itemsPerPart: 5 }, 'python', undefined],
  [{ itemsPerSlot: 5, outputFiles: true }, 'javascript', undefined],
])('checks %j for %s: %s', (options, language, reason) => {
  const kind = { language, functions: { map: true }, input: { kind: 'blocks' } } as JobSpec;
  const checking = expect(() => checkOptions(options as Submission, kind));
  if (reason === undefined) checking.not.toThrow();
  else checking.toThrow(reason);
});

it.each([{ halt: 'now' }, { resume: true }, { sample: 3 }])('an open job refuses %j', (option) => {
  const kind = { language: 'python', functions: { map: true }, input: { kind: 'blocks', open: {} } } as JobSpec;
  expect(() => checkOptions(option as Submission, kind)).toThrow('open job');
});

it.each<[Partial<Submission>, object, string]>([
  [{}, { language: 'command' }, 'applies only to Python and JavaScript scripts that define map'],
  [{}, { functions: { map: false } }, 'scripts that define map'],
  [{}, { input: { kind: 'blocks', files: true } }, 'uploaded files'],
  [{ outputFiles: true }, {}, 'output file'],
  [{ itemsPerPart: 15 }, {}, 'cannot be divided into batches of 10'],
  [{ itemsPerPart: 20, itemsPerSlot: 3 }, {}, 'cannot provide 30 items'],
])('refuses batches with %j for %j', (options, change, reason) => {
  const kind = { language: 'python', functions: { map: true }, input: { kind: 'blocks' }, ...change } as JobSpec;
  expect(() => checkOptions({ batchSize: 10, ...options } as Submission, kind)).toThrow(reason);
});
