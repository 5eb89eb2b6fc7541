import { NodeIncompatibleError, WorkerExitedError } from '@das/workers';
import { NotStartedError } from '@das/sandbox';
import { createInspectionFault } from './inspection-error.js';

const createExitError = (code: number | null, signal: NodeJS.Signals | null): WorkerExitedError =>
  new WorkerExitedError({ code, signal });

describe('the fault for a script that was not parsed', () => {
  it('is reported as too complex if it crashes the interpreter of the node', () => {
    expect(createInspectionFault(createExitError(null, 'SIGSEGV'), undefined).fault?.message).toContain(
      'nested too deeply',
    );
  });

  it.each([
    ['ended', createExitError(1, null), 'VENV_UNAVAILABLE'],
    ['crashed', createExitError(null, 'SIGSEGV'), 'VENV_UNAVAILABLE'],
    ['was killed', createExitError(null, 'SIGKILL'), 'SERVICE_UNAVAILABLE'],
  ])('names the virtual environment if its interpreter %s', (_, error, code) => {
    expect(() => createInspectionFault(error, '/srv/green')).toThrow(
      expect.objectContaining({
        code,
        message: expect.stringContaining('the Python of the virtual environment /srv/green ended before it had parsed'),
      }),
    );
  });

  it.each([
    [new NodeIncompatibleError('VENV_UNAVAILABLE', 'there is no folder', 'make it'), 'VENV_UNAVAILABLE'],
    [new NodeIncompatibleError('LANGUAGE_MISSING', 'no node', 'install it'), 'SERVICE_UNAVAILABLE'],
    [createExitError(null, 'SIGTERM'), 'SERVICE_UNAVAILABLE'],
    [new NotStartedError('no memory'), 'SERVICE_UNAVAILABLE'],
  ])('allows another node or a later attempt to parse it: %s', (error, code) => {
    expect(() => createInspectionFault(error, '/srv/green')).toThrow(expect.objectContaining({ code }));
  });

  it('rethrows programming errors', () => {
    const defect = new TypeError('not a function');
    expect(() => createInspectionFault(defect, undefined)).toThrow(defect);
  });
});
