import { explainBootError, explainExit, explainPrompt, explainSilence, adaptMountObstacle } from './obstacles.js';
import { parseLogin } from './targets.js';

const target = parseLogin('lab:2222', '');

describe('the end of ssh', () => {
  it.each([
    ['ssh: connect to host lab port 22: Connection refused', 'network', 'cannot be reached'],
    ['ssh: Could not resolve hostname lab: Name or service not known', 'network', 'its name is unknown'],
    ['bob@lab: Permission denied (publickey).', 'refused', 'refused the login'],
    // A jump host that refuses the login also closes the connection.
    ['bob@jump: Permission denied (password).\r\nConnection closed by UNKNOWN port 65535', 'refused', 'bob@jump'],
    ['@ WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED! @\nHost key verification failed.', 'refused', 'has changed'],
    ['Connection closed by 192.0.2.1 port 22', 'busy', 'has closed the connection'],
    ['kex_exchange_identification: read: Connection reset by peer', 'busy', 'has closed the connection'],
    ['Timeout, server lab not responding.', 'dropped', 'has closed the connection'],
    ['Host key verification failed.', 'refused', 'was not accepted'],
    ['sh: 1: exec: ssh: not found', 'unfit', 'no program ssh'],
    ['This account is currently not available.', 'refused', 'currently not available'],
    ['', 'refused', 'no message'],
  ])('is repeated only if it certainly was no refusal: %j', (errors, kind, text) => {
    expect(explainExit(target, errors, false)).toMatchObject({ kind, message: expect.stringContaining(text) });
  });

  it('is no sign of a busy host after a prompt, which the person would have to answer again', () =>
    expect(explainExit(target, 'Connection closed by 192.0.2.1 port 22', false, true).kind).toBe('dropped'));

  it('is a lost connection after a login, whatever the host prints', () => {
    expect(explainExit(target, 'Permission denied', true).kind).toBe('dropped');
    expect(explainExit(target, '', true).message).toBe('the connection was lost');
  });
});

it('names the command with which the person can try the login', () => {
  expect(explainSilence(target, 60_000).hint).toContain('`ssh -p 2222 lab`');
  expect(explainPrompt('The key is new.\nContinue? ').message).toMatch(/: Continue\?$/);
});

it.each([
  ['unwritable /x: Disk quota exceeded', '', 'unfit', 'das cannot write to /x: Disk quota exceeded'],
  ['setup  No such environment. ', 'sh: conda: not found\n', 'unfit', 'has failed there (No such environment.)'],
  ['setup-sh ended', 'sh: module: not found\n', 'unfit', 'has failed there (sh: module: not found)'],
  ['setup-sh slow 20', '', 'unfit', 'its login shell took more than 20 s, and in sh the line'],
  ['damaged', '', 'dropped', 'damaged'],
  ['constructor x', '', 'unfit', 'its node did not start (x)'],
])('explains the error %s of a host', (text, errors, kind, message) => {
  expect(explainBootError(parseLogin('lab', ''), text, errors)).toMatchObject({
    kind,
    message: expect.stringContaining(message),
  });
});

it('turns the command of a host into one quoted line with the login that the person has typed', () => {
  const obstacle = { reason: 'no', command: "sudo sh -c 'a'\nb" };
  expect(adaptMountObstacle(parseLogin('ssh -i key bob@lab:22', ''), obstacle).command).toBe(
    "ssh -i key -p 22 -t bob@lab 'sudo sh -c '\\''a'\\'' b'",
  );
});
