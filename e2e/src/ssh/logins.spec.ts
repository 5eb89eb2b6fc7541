// @tier release
import { needs } from '@das/testing/run';
import { until } from '../support/harness.js';
import { HeldItems, hold } from './held-items.js';
import { SshSite, password } from './site.js';

needs('python');
const site = new SshSite({ servers: ['m2', 'gateway'] });

const quote = (text: string): string => `'${text.replaceAll("'", String.raw`'\''`)}'`;
/** Runs a line on a terminal of the laptop. `dialogue` has each prompt, followed by its answer. */
const type = (line: string, ...dialogue: string[]) =>
  site.laptop.shell(`python3 /home/.clone/e2e/src/ssh/answer.py ${[line, ...dialogue].map(quote).join(' ')}`);
const onlyOn = (host: string): string => `cd work; das run -S ${quote(`0/:,1/${host}`)} echo ::: it-ran`;
const hasRun = { code: 0, stdout: expect.stringMatching(/it-ran\s/) };
const configure = (text: string) =>
  site.laptop.run(`cat - .ssh/config >.ssh/new <<'E'\n${text}\nE\nmv .ssh/new .ssh/config`);

beforeAll(() => site.laptop.run('mkdir work; das run true ::: 1'), 120_000);

describe('a login', () => {
  it('asks on the terminal about a new host key and for a password, and survives a talking tcsh', async () => {
    const talk = 'echo Welcome; echo -n "no line end"; echo "a warning" > /dev/stderr';
    await site.getServer('m2').run(`usermod -s /usr/bin/tcsh carl; echo '${talk}' >/home/carl/.tcshrc`, 'root');
    const login = `carl@${site.getAddress('m2')}`;
    await configure('CheckHostIP no');

    const ended = await type(
      `echo it-ran | { ${onlyOn(login).replace(' ::: it-ran', '')}; }`,
      '(yes/no',
      'yes',
      'password:',
      password,
    );

    expect(ended).toMatchObject(hasRun);
    expect(ended.stdout).not.toContain(password);
    expect(await site.laptop.run(`ssh-keygen -F ${site.getAddress('m2')}`)).toContain('ssh-ed25519');
  }, 300_000);

  it('asks for the passphrase of a key, and uses the agent of a later command', async () => {
    await site.laptop.run(`cp .ssh/id_ed25519 locked; ssh-keygen -q -p -N '${password}' -f locked`);
    await configure(
      'Host by-phrase\n HostName m2\n IdentityFile ~/locked\nHost by-agent\n HostName m2\n IdentityFile ~/none',
    );

    expect(await type(onlyOn('by-phrase'), 'passphrase', password)).toMatchObject(hasRun);
    const withAgent = `ssh-agent bash -c ${quote(`ssh-add -q .ssh/id_ed25519; ${onlyOn('by-agent')}`)}`;
    expect(await site.laptop.shell(withAgent)).toMatchObject(hasRun);
  }, 300_000);

  it('passes a jump host, and takes options of ssh', async () => {
    await configure('Host behind\n HostName m2\n ProxyJump eve@gateway');

    expect(await site.laptop.shell(onlyOn('ssh -l bob behind:22'))).toMatchObject(hasRun);
    expect(site.readSshdLog('gateway', /^Accepted publickey for eve/)).toHaveLength(1);
  });
});

describe('a host that cannot take part', () => {
  /** Runs a job until the host has a note. Resolves with the lines about the host. */
  async function readNotes(login: string, name: string, run = site.laptop.start.bind(site.laptop)): Promise<string[]> {
    const job = run(`cd work; das run -S ${login} '${hold} echo {}' ::: 1`);
    await until(`${name} has a note`, async () => (job.stdout() + job.stderr()).includes('takes no part'));
    const { code, stdout, stderr } = await new HeldItems([site.laptop]).releaseUntil(job.ended);
    expect({ code, stdout }).toEqual({ code: 0, stdout: expect.stringMatching(/(^|\s|\[K)1\s/) });
    return (stdout + stderr).match(new RegExp(`note: ${name}\\b(?!: (up|down)load| ran no item).*`, 'g')) ?? [];
  }
  const once = (text: string | RegExp) => [expect.stringMatching(text)];

  it('gets one try with a wrong password', async () => {
    const answerWrongly = (line: string) =>
      site.laptop.start(`python3 /home/.clone/e2e/src/ssh/answer.py ${quote(line)} password: wrong`);

    expect(await readNotes('carl@gateway', 'gateway', answerWrongly)).toEqual(once('has refused the login'));
    expect(site.readSshdLog('gateway', /^Failed password/)).toHaveLength(1);
  });

  it('gets no try of a password without a terminal, and `das status` names the cause', async () => {
    expect(await readNotes('carl@gateway', 'gateway')).toEqual(once('needs a login'));
    expect(site.readSshdLog('gateway', /^Failed (password|none)/)).toHaveLength(1);
    expect(await site.laptop.run('das status')).toContain('gateway: it needs a login');
  });

  it('is not trusted with a changed key', async () => {
    await configure('Host changed\n HostName gateway\n HostKeyAlias m2');
    expect(await readNotes('changed', 'changed')).toEqual(once('its host key has changed'));
  });

  it('is named if it is unknown, or silent', async () => {
    const silent = site.getServer('gateway');
    expect(await readNotes('nowhere', 'nowhere')).toEqual(once('its name is unknown'));
    await configure('Host silent\n HostName gateway');
    await silent.run('kill -STOP $(cat /run/sshd.pid)', 'root');
    const notes = await readNotes('silent', 'silent').finally(() =>
      silent.run('kill -CONT $(cat /run/sshd.pid)', 'root'),
    );
    expect(notes).toEqual(once(/cannot be reached .*timed out/));
  });

  it('names a full disk or noexec, and works in the folder that the hint leads to', async () => {
    const server = site.getServer('gateway');
    const mount = (options: string) =>
      server.run(`mkdir -p /home/bob/.cache; mount -t tmpfs -o uid=1600,${options} cache /home/bob/.cache`, 'root');
    await mount('size=2m');
    expect(await readNotes('gateway', 'gateway')).toEqual(once(/No space left on device; .*DAS_SSH_FOLDER/));
    expect(await server.run('ls -A .cache')).toBe('');
    await mount('noexec');
    expect(await readNotes('gateway', 'gateway')).toEqual(once(/Permission denied.*noexec, set DAS_SSH_FOLDER/));
    expect(await server.run('ls -A .cache')).toBe('');

    expect(await site.laptop.shell(`export DAS_SSH_FOLDER=/var/tmp; ${onlyOn('gateway')}`)).toMatchObject(hasRun);
  }, 300_000);

  it('is spared if its setup line shows a login node of Slurm', async () => {
    await site.getServer('m2').run('mkdir slurm; ln -s /bin/true slurm/sbatch');
    const { code, stdout } = await site.laptop.shell(`DAS_SSH_SETUP='PATH=~/slurm:$PATH' das node add m2`);

    expect({ code, stdout }).toEqual({
      code: 1,
      stdout: expect.stringMatching(/^m2: it has sbatch.*das alloc.* 2\/m2\n$/),
    });
  });
});
