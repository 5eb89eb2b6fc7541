import { Fault, jobIdSchema, submissionSchema } from '@das/contracts';
import { checkSupport } from './refusals.js';

const job = jobIdSchema.parse('j-1');
const bundle = 'c'.repeat(64);

/** Returns the field of the fault, or its code if it has no field. */
function findRefusal(check: () => void): string | undefined {
  try {
    return void check();
  } catch (error) {
    if (!(error instanceof Fault) || error.details.hint === undefined) throw error;
    return error.details.field ?? error.code;
  }
}

describe('a workspace job', () => {
  it.each([
    [{ env: { A: '1' } }, 'env'],
    [{ env: {} }, undefined],
    [{ envFrom: job }, 'envFrom'],
    [{ venv: '/srv/venv' }, 'venv'],
    [{ outputFiles: true }, 'outputFiles'],
    [{ outputFiles: false }, undefined],
    [{ limits: { scratchBytes: 2 ** 30 } }, 'limits.scratchBytes'],
    [{ limits: { wallMs: 1_000 } }, undefined],
    [{ code: { language: 'command', text: 'ls', bundle } }, 'code.bundle'],
    [{ code: { language: 'javascript', bundle } }, 'code.bundle'],
    [{ code: { language: 'python', bundle } }, undefined],
    [{ code: { bundle } }, undefined],
    [{ network: true, read: ['/data'], write: ['/out'] }, undefined],
    [{ ownNodes: ['node-1'] }, undefined],
  ])('with %j refuses %s', (fields, expected) => {
    expect(findRefusal(() => checkSupport(submissionSchema.parse(fields)))).toBe(expected);
  });
});
