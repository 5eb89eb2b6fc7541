// A laptop and servers with Debian's sshd. The servers have neither `das`, Node.js, Python nor the programs of the jobs.
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { explainFailures, needs } from '@das/testing/run';
import { getBareDebian } from '../bare/bare-debian.js';
import { listMirroredFiles } from '../bare/mirror.js';
import { needsCluster, patientDetectors, until } from '../support/harness.js';
import { readLines } from '../support/processes.js';
import { Machine, type UserName } from './machine.js';

export const password = 'correct horse';
export const network = '10.62.0';
const mirrorPort = 8_062;

interface SiteOptions {
  /** The names of the servers. */
  readonly servers: readonly string[];
  /** Servers that have the homes of `homesOf`. */
  readonly sharing?: readonly string[];
  /** A server, or `laptop`. @default the first server */
  readonly homesOf?: string;
  /** The timeouts after which the cluster considers a node lost. @default patient ones */
  readonly detectors?: NodeJS.ProcessEnv;
}

/** `Match` lets a test use passwords and a jump host, whereas `bob` has only a key and no forwarding. */
const sshdConfig = `
DisableForwarding yes
PasswordAuthentication no
KbdInteractiveAuthentication no
UsePAM no
PerSourcePenalties no
LogLevel VERBOSE
Match User carl
  PasswordAuthentication yes
Match User eve
  DisableForwarding no
`;

const setUpServer = (address: string, key: string): string => `
  ip link set lo up; ip addr add ${address}/24 dev eth0; ip link set eth0 up
  id=1600
  for user in bob eve carl; do
    useradd -M -U -u $id -s /bin/bash $user; echo "$user:${password}" | chpasswd -c SHA512; id=$((id + 1))
    install -d -m 700 -o $user -g $user /home/$user /home/$user/.ssh
    [ $user = carl ] || echo '${key}' >/home/$user/.ssh/authorized_keys
  done
  rm /etc/ssh/ssh_host_*; ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key
  echo '${sshdConfig}' >/etc/ssh/sshd_config
  mkdir -p /run/sshd; /usr/sbin/sshd -E /var/log/sshd.log </dev/null >/dev/null 2>&1`;

/** The files of the mirror are outside of the folders that the laptop replaces. */
const serveMirror = `
  const files = new Map(JSON.parse(process.argv[1]));
  require('http').createServer(({ url }, response) =>
    require('fs').createReadStream(files.get(url.split('/').pop())).pipe(response),
  ).listen(${mirrorPort}, '127.0.0.1', () => console.log('listening'));`;

/** The constructor adds the hooks that start the machines before the tests of a file, and end them after them. */
export class SshSite {
  laptop!: Machine;
  readonly #servers = new Map<string, Machine>();
  readonly #folder = createTestFolder();

  constructor(private readonly options: SiteOptions) {
    needsCluster();
    needs('mount', 'iproute', 'fuse', 'system-bubblewrap', 'ssh', 'bare-debian', 'mirror');
    beforeAll(() => this.#start());
    afterAll(() => Promise.all([this.laptop, ...this.#servers.values()].map((machine) => machine?.switchOff())));
    beforeEach(() => explainFailures(() => this.#readLogs()));
  }

  getServer(name: string): Machine {
    return this.#servers.get(name)!;
  }

  /** Returns the address of a server, or of the laptop. */
  getAddress(name: string): string {
    return `${network}.${this.options.servers.indexOf(name) + 2}`;
  }

  /** Returns the lines of the log of a server's sshd that match. */
  readSshdLog(name: string, pattern: RegExp): string[] {
    return readLines(join(this.#folder, name, 'upper/var/log/sshd.log')).filter((line) => pattern.test(line));
  }

  /** Gives the laptop another address, as another network would. */
  async moveLaptop(last: number): Promise<void> {
    await this.laptop.run(`ip addr flush dev br0; ip addr add ${network}.${last}/24 dev br0`, 'root');
  }

  /** Gives a user of the laptop the key that the servers accept, and their host keys. */
  async addUser(user: UserName): Promise<void> {
    const config = 'Host *\n  User bob\n';
    await this.laptop.run(
      `install -d -m 700 /home/${user}; cp -r /home/.ssh /home/${user}; chown -R ${user} /home/${user}`,
      'root',
    );
    const scans = this.options.servers.map((name) => `ssh-keyscan ${name} >>.ssh/known_hosts`);
    await this.laptop.run([`echo '${config}' >.ssh/config`, ...scans].join('\n'), user);
  }

  async #start(): Promise<void> {
    const { servers, sharing = [], homesOf = servers[0], detectors = patientDetectors } = this.options;
    const lines = ['127.0.0.1 localhost', ...['laptop', ...servers].map((name) => `${this.getAddress(name)} ${name}`)];
    const place = (name: string, homeOf = name) => ({
      folder: join(this.#folder, name),
      homes: join(this.#folder, `${homeOf}-homes`),
      hostsFile: `${lines.join('\n')}\n`,
    });
    const mirror = `http://127.0.0.1:${mirrorPort}`;
    const env = { ...detectors, DAS_SLOTS: '1', DAS_CONDA_MIRROR: mirror, DAS_DEBIAN_MIRROR: mirror };
    this.laptop = await new Machine('laptop', { ...place('laptop'), user: 'ada', env }).boot();
    const key = await this.#setUpLaptop();
    for (const name of servers) {
      const homeOf = sharing.includes(name) ? homesOf : name;
      const server = new Machine(name, { ...place(name, homeOf), root: getBareDebian(), user: 'bob' });
      this.#servers.set(name, await server.boot());
      const link = ['link', 'add', `to-${name}`, 'up', 'master', 'br0', 'type', 'veth', 'peer', 'name', 'eth0'];
      execFileSync('nsenter', ['-t', String(this.laptop.pid), '-n', 'ip', ...link, 'netns', String(server.pid)]);
      await server.run(setUpServer(this.getAddress(name), key), 'root');
    }
    await this.addUser('ada');
  }

  /** Returns the public key of the laptop's users. */
  async #setUpLaptop(): Promise<string> {
    const { laptop } = this;
    await laptop.run('ip link set lo up; ip link add br0 address 02:00:00:00:00:62 up type bridge', 'root');
    await this.moveLaptop(1);
    const files = JSON.stringify([...listMirroredFiles()]);
    const mirror = laptop.start(`exec node -e "${serveMirror}" '${files}'`, 'root');
    await until('the mirror listens', async () => mirror.stdout() !== '');
    return laptop.run(
      "mkdir /home/.ssh; ssh-keygen -q -t ed25519 -N '' -f /home/.ssh/id_ed25519; cat /home/.ssh/*.pub",
      'root',
    );
  }

  #readLogs(): string {
    const logs =
      '*-homes/*/.local/state/das/*/log/supervisor.log *-homes/*/.cache/das/ssh/nodes/*/{run/log,home/log/*}';
    return execFileSync('bash', ['-c', `tail -n 12 ${logs} 2>/dev/null | cut -c -300`], {
      cwd: this.#folder,
    }).toString();
  }
}
