import { parseLoginUnit, parseLogoutPolicy, shouldOutliveLogin } from './logout.js';

it.each([
  ['0::/user.slice/user-7.slice/session-3.scope', 'session'],
  ['0::/user.slice/user-7.slice/user@7.service/app.slice/terminal.scope', 'manager'],
  [
    '4:pids:/user.slice/user-7.slice/user@7.service\n1:name=systemd:/user.slice/user-7.slice/session-c1.scope',
    'session',
  ],
  ['0::/system.slice/das.service', undefined],
])('the control groups %j belong to the unit %s', (text, kind) => {
  expect(parseLoginUnit(text)).toEqual(kind && { kind, uid: '7' });
});

it.each([
  ['Name=ann\nKillUserProcesses=no', false],
  ['Name=ann\nKillUserProcesses=yes\nKillOnlyUsers=', true],
  ['Name=root\nKillUserProcesses=yes', false],
  ['Name=root\nKillUserProcesses=yes\nKillExcludeUsers=ann', true],
  ['Name=ann\nKillOnlyUsers=ann\nKillExcludeUsers=bob ann', false],
  ['Name=ann\nKillUserProcesses=no\nKillOnlyUsers=bob ann', true],
  ['Name=ann\nKillUserProcesses=yes\nKillOnlyUsers=anna', false],
])('with %j, a logout kills the session: %s', (text, kills) => {
  expect(parseLogoutPolicy(text).killsSession).toBe(kills);
});

it.each([
  ['run', {}, false, false],
  ['run', {}, true, true],
  ['retry', { detach: true }, false, true],
  ['up', { supervised: true }, false, true],
  ['job resume', {}, false, true],
  ['serve-ssh', {}, false, true],
  ['status', {}, true, false],
])('das %s with %j and nohup %s should outlive the login: %s', (path, options, isUnderNohup, expected) => {
  expect(shouldOutliveLogin(path, options, isUnderNohup)).toBe(expected);
});
