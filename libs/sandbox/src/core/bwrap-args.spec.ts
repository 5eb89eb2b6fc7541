import { type BwrapPlan, createBwrapArgs } from './bwrap-args.js';

const plan: BwrapPlan = {
  network: false,
  users: true,
  proc: true,
  shown: [{ path: '/usr' }, { path: '/bin', link: 'usr/bin' }],
  settings: [{ path: '/etc/fonts' }],
  shared: { readable: ['/data/in'], writable: ['/data/out'] },
  scratchRoot: '/var/scratch',
  codeRoot: '/var/code',
};
const toText = (changes: Partial<BwrapPlan> = {}): string => createBwrapArgs({ ...plan, ...changes }).join(' ');

describe('the arguments of bubblewrap', () => {
  it('remove the network, unless the job may use the network', () => {
    expect(toText()).toContain('--unshare-net');
    expect(toText({ network: true })).not.toContain('--unshare-net');
  });

  it('create a user namespace for an ordinary user, and keep the capabilities of sandbox inits for root', () => {
    expect(toText()).toContain('--unshare-user');
    expect(toText()).toContain('--bind /proc /proc');
    expect(toText({ users: false })).toContain('--cap-drop ALL --cap-add CAP_SYS_ADMIN');
    expect(toText({ users: false })).toContain('--dir /proc');
  });

  it('show folders of the host at the same path, and links as links', () => {
    expect(toText()).toContain('--ro-bind /usr /usr --symlink usr/bin /bin');
    expect(toText()).toContain('--ro-bind-try /etc/fonts /etc/fonts');
    expect(toText()).toContain('--dir /data --ro-bind /data/in /data/in --dir /data --bind /data/out /data/out');
  });

  it('make everything else read-only at the end', () => {
    expect(toText()).toMatch(/--remount-ro \/ --chdir \/\.das\/scratch$/);
  });
});
