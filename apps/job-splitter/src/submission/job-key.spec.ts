import { Fault, jobIdSchema, submissionSchema } from '@das/contracts';
import { checkFileForm } from './input/file-blocks.js';
import { checkResubmissionKey, refuseExtension } from './job-key.js';
import { checkVariableSource } from './references.service.js';

const workspace = { id: 'a'.repeat(64) };
const otherId = 'b'.repeat(64);
const job = jobIdSchema.parse('j-1');

/** Returns the field of the fault, or its code if it has no field. */
function findRefusal(check: () => void): string | undefined {
  try {
    return void check();
  } catch (error) {
    if (!(error instanceof Fault) || error.details.hint === undefined) throw error;
    return error.details.field ?? error.code;
  }
}

describe('the mode of a job', () => {
  it('needs the extension for a key, and a key for the fields of the extension', () => {
    const check = (fields: object, keyHash?: string) =>
      findRefusal(() => refuseExtension(submissionSchema.parse(fields), keyHash));
    expect(check({ env: { A: '1' }, envFrom: job, venv: '/srv/venv', outputFiles: true })).toBeUndefined();
    expect(check({ ownNodes: ['node-1'] })).toBe('ownNodes');
    expect(check({}, otherId)).toBe('WORKSPACE_UNAVAILABLE');
  });

  it.each([
    [{ name: 'a', path: 'a' }, undefined, 'input'],
    [{ name: 'a' }, 'input', undefined],
  ])('decides on the file %j: in a workspace job it refuses %s, and in a sandbox %s', (file, ...expected) => {
    expect([true, false].map((takesPaths) => findRefusal(() => checkFileForm(file, takesPaths)))).toEqual(expected);
  });

  it.each([
    ['a workspace job with a new key', workspace, otherId, undefined],
    ['a workspace job with the old key', workspace, workspace.id, 'WORKSPACE_KEY_MISSING'],
    ['a workspace job without a key', workspace, undefined, 'WORKSPACE_KEY_MISSING'],
    ['in a sandbox, with a key', undefined, otherId, 'Das-Workspace-Key'],
    ['in a sandbox, without a key', undefined, undefined, undefined],
  ])('stays in the retry of a job %s', (_, old, id, expected) => {
    expect(findRefusal(() => checkResubmissionKey({ job, workspace: old }, id))).toBe(expected);
  });

  it('lets only a sandbox job pass its variables on', () => {
    const refusals = [workspace, undefined].map((one) =>
      findRefusal(() => checkVariableSource({ job, workspace: one })),
    );
    expect(refusals).toEqual(['envFrom', undefined]);
  });
});
