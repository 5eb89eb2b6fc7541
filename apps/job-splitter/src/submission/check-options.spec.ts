import type { JobSpec, Submission } from '@das/contracts';
import { checkOptions } from './check-options.js';

const check = (limits: object, language: JobSpec['language']) => () =>
  checkOptions({ limits } as Submission, { language, functions: { map: true }, input: { kind: 'blocks' } } as JobSpec);

describe.each([{ cpuMs: 1_000 }, { fileBytes: 1_024 }])('the limit %j', (limits) => {
  it.each(['javascript', 'wasm'] as const)('is refused for %s, whose workers cannot set it', (language) => {
    expect(check(limits, language)).toThrow('applies only to Python scripts, commands and programs');
  });

  it.each(['python', 'command'] as const)('is accepted for %s', (language) => {
    expect(check(limits, language)).not.toThrow();
  });
});
