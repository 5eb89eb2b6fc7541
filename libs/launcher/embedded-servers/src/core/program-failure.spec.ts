import { explainProgramFailure } from './program-failure.js';

it.each([
  [{ killed: true, code: 1, stdout: 'ok\nbootstrap ... ' }, 'it did not end within 600 s: bootstrap ...'],
  [{ signal: 'SIGKILL' }, 'it was killed by SIGKILL'],
  [{ code: 1, stdout: 'ok', stderr: 'no space\n' }, 'it exited with code 1: no space'],
  [{ code: 'ENOENT', message: 'spawn initdb ENOENT' }, 'spawn initdb ENOENT'],
])('explains the failure %j', (failure, reason) => {
  expect(explainProgramFailure({ message: 'Command failed', ...failure })).toBe(reason);
});
