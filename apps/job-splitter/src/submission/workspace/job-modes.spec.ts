import { Fault, jobIdSchema, submissionSchema } from '@das/contracts';
import { checkFileMode, checkMode, checkResubmissionMode, checkVariableSource } from './job-modes.js';

const workspace = { id: 'a'.repeat(64) };
const otherId = 'b'.repeat(64);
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

describe('the mode of a job', () => {
  it.each([
    [{ env: { A: '1' } }, 'env', undefined],
    [{ env: {} }, undefined, undefined],
    [{ envFrom: job }, 'envFrom', undefined],
    [{ venv: '/srv/venv' }, 'venv', undefined],
    [{ outputFiles: true }, 'outputFiles', undefined],
    [{ outputFiles: false }, undefined, undefined],
    [{ limits: { scratchBytes: 2 ** 30 } }, 'limits.scratchBytes', undefined],
    [{ limits: { wallMs: 1_000 } }, undefined, undefined],
    [{ code: { language: 'command', text: 'ls', bundle } }, 'code.bundle', undefined],
    [{ code: { language: 'javascript', bundle } }, 'code.bundle', undefined],
    [{ code: { language: 'python', bundle } }, undefined, undefined],
    [{ code: { bundle } }, undefined, undefined],
    [{ network: true, read: ['/data'], write: ['/out'] }, undefined, undefined],
    [{ ownNodes: ['node-1'] }, undefined, 'ownNodes'],
  ])('decides on %j: in a workspace job it refuses %s, and in a sandbox %s', (fields, ...expected) => {
    const submission = submissionSchema.parse(fields);
    const refusals = [{ ...submission, workspace }, submission].map((one) => findRefusal(() => checkMode(one)));
    expect(refusals).toEqual(expected);
  });

  it.each([
    [{ name: 'a', path: 'a' }, undefined, 'input'],
    [{ name: 'a' }, 'input', undefined],
  ])('decides on the file %j: in a workspace job it refuses %s, and in a sandbox %s', (file, ...expected) => {
    expect([workspace, undefined].map((one) => findRefusal(() => checkFileMode(file, one)))).toEqual(expected);
  });

  it.each([
    ['a workspace job with a new key', workspace, otherId, undefined],
    ['a workspace job with the old key', workspace, workspace.id, 'WORKSPACE_KEY_MISSING'],
    ['a workspace job without a key', workspace, undefined, 'WORKSPACE_KEY_MISSING'],
    ['in a sandbox, with a key', undefined, otherId, 'Das-Workspace-Key'],
    ['in a sandbox, without a key', undefined, undefined, undefined],
  ])('stays in the retry of a job %s', (_, old, id, expected) => {
    expect(findRefusal(() => checkResubmissionMode({ job, workspace: old }, id))).toBe(expected);
  });

  it('lets only a sandbox job pass its variables on', () => {
    const refusals = [workspace, undefined].map((one) =>
      findRefusal(() => checkVariableSource({ job, workspace: one })),
    );
    expect(refusals).toEqual(['envFrom', undefined]);
  });
});
