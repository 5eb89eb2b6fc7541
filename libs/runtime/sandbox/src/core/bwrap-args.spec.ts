import { type BwrapPlan, createBwrapArgs } from './bwrap-args.js';
import type { JobFolders } from './job-folders.js';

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

describe('the folders of a job', () => {
  const outer = { path: '/srv/a', isWritable: false };
  const inner = { path: '/srv/a/out', isWritable: true };
  const show = (changes: Partial<JobFolders>): string =>
    toText({ folders: { job: 'j-1', home: '/srv', shown: [inner, outer], hidden: [], requested: [], ...changes } });

  it('are mounted from their descriptors, the outer one first', () => {
    expect(show({})).toContain('--ro-bind-fd 4 /srv/a ');
    expect(show({})).toMatch(/--ro-bind-fd 4 .* --bind-fd 3 \/srv\/a\/out /);
  });

  it('have their hidden folders and files covered afterwards', () => {
    const hidden = [
      { path: '/srv/a/.ssh', isFolder: true },
      { path: '/srv/a/token', isFolder: false },
    ];
    expect(show({ hidden })).toMatch(
      /--bind-fd 3 .* --tmpfs \/srv\/a\/.ssh --remount-ro \/srv\/a\/.ssh --ro-bind \/dev\/null \/srv\/a\/token /,
    );
  });

  it('get a link at the outermost requested path, unless a mount overlaps it', () => {
    const requested = ['/link', '/link/out', '/srv/a', '/usr/link', '/data'].map((as) => ({ ...outer, as }));
    expect(show({ requested }).match(/--symlink \/srv\S+ \S+/g)).toEqual(['--symlink /srv/a /link']);
  });
});
