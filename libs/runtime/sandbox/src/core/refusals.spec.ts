import { suggestFix, formatRefusals } from './refusals.js';

const manualReference = ' See <https://deb.li/bubblewrap> or <file:///usr/share/doc/bubblewrap/README.Debian.gz>.';
const denied = 'No permissions to create new namespace, likely because the kernel does not allow it.';

describe('the reasons for rejected sandbox modes', () => {
  it('are listed once for all modes that they apply to, without the parts that do not help the reader', () => {
    const both = ['bwrap', 'bwrap without /proc'].map((layer) => ({
      layer,
      reason: `bwrap: ${denied}${manualReference}`,
    }));
    const other = { layer: 'landlock', reason: 'this kernel has no Landlock' };
    expect(formatRefusals([...both, other])).toEqual([
      `bwrap, bwrap without /proc: ${denied}`,
      'landlock: this kernel has no Landlock',
    ]);
  });

  it.each([
    ['spawn bwrap ENOENT', 'install bubblewrap'],
    [denied, 'non-root user'],
    ['Creating new namespace failed: Operation not permitted', 'SYS_ADMIN and NET_ADMIN'],
    ['loopback: Failed RTM_NEWADDR: No child processes', 'NET_ADMIN'],
    ['setting up uid map: Permission denied', 'AppArmor'],
    ['Failed to make / slave: Permission denied', 'apparmor=unconfined'],
    ['pivot_root: Operation not permitted', 'seccomp=infra/das-seccomp.json'],
  ])('have a suggestion: %s', (reason, advice) => {
    expect(suggestFix([`bwrap: ${reason}`])).toContain(advice);
  });

  it.each([denied, 'Failed to make / slave: Permission denied', 'pivot_root: Operation not permitted'])(
    'name the chart in a pod: %s',
    (reason) => expect(suggestFix([reason], true)).toMatch(/^set the value worker.remoteExecution.device/),
  );

  it('have no suggestion if they are unknown', () => {
    expect(suggestFix(['bwrap: the disk is on fire'])).toBeUndefined();
  });
});
