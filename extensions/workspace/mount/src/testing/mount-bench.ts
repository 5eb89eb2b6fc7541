import { chmodSync, chownSync, mkdirSync, mkdtempSync, realpathSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import type { RemoteSettings, Zone } from '@das/contracts/file-protocol';
import { type Command, type LaunchContext, isInsideFolder } from '@das/sandbox';
import { testNodeLimits } from '@das/sandbox/testing';
import { createTestFolder } from '@das/testing/folder';
import { MountLauncher, type MountLauncherOptions, type MountProcess } from '../mount-launcher.js';
import { MountTemplate } from '../mount-template.js';
import { LocalReplay } from './local-replay.js';
import { LocalSource } from './local-source.js';

export const python = '/usr/bin/python3';
/** The ID that the worker has on a node of root, and that of an ordinary user. */
export const hostUid = 61_235;
/** `self`: the node is the user of the test. The other two need root. */
export type NodeKind = 'self' | 'root' | 'ordinary';

const zones = {
  project: 'work',
  tools: 'software',
  '.config': 'state',
  '.cache': 'cache',
  data: 'readable',
  notes: 'private',
  '.ssh': 'hidden',
} as const;
/** Runs each line of descriptor 3, and ends its output with a line that has the exit code. */
const shellLoop = 'while IFS= read -r line <&3; do eval "$line" >&3 2>&3; printf "\\n@%s\\n" $? >&3; done';

/** Returns a function that sends a line, and resolves with the lines of the reply up to the one that begins with `@`. */
export function connect(input: Writable, output: Readable): (line: string) => Promise<string[]> {
  const lines = createInterface({ input: output })[Symbol.asyncIterator]();
  return async (line) => {
    input.write(`${line}\n`);
    const reply: string[] = [];
    while (!reply.at(-1)?.startsWith('@')) reply.push((await lines.next()).value ?? '@ended');
    return reply;
  };
}

/** A home with one folder for each zone, and a node that runs workers in a mount of it. All else of this machine is software. */
export class MountBench {
  readonly root = realpathSync(createTestFolder());
  readonly home = join(this.root, 'home');
  readonly project = join(this.home, 'project');
  readonly scratch = join(this.root, 'scratch');
  readonly source = new LocalSource(join(this.root, 'cache'), (path) => this.#findZone(path));
  readonly replay = new LocalReplay(this.root, this.source);
  readonly #workers: MountProcess[] = [];
  readonly #templates = new Map<string, MountTemplate>();

  constructor(private readonly kind: NodeKind = 'self') {
    const folders = [
      this.home,
      this.scratch,
      this.source.cache,
      ...Object.keys(zones).map((name) => join(this.home, name)),
    ];
    for (const folder of folders) mkdirSync(folder);
    chmodSync(this.root, kind === 'ordinary' ? 0o755 : 0o700);
    if (kind === 'ordinary') chownSync(this.scratch, hostUid, hostUid);
  }

  getTemplate(path = python): MountTemplate {
    const template =
      this.#templates.get(path) ??
      new MountTemplate(this.kind === 'ordinary' ? this.#writeOrdinaryPython() : path, this.scratch);
    this.#templates.set(path, template);
    return template;
  }

  async launch(
    command: Partial<Command>,
    more: Partial<LaunchContext & MountLauncherOptions & { python: string }> = {},
  ): Promise<MountProcess> {
    const folder = mkdtempSync(join(this.scratch, 'w-'));
    if (this.kind !== 'self') chownSync(folder, hostUid, hostUid);
    const account = this.kind === 'root' ? { uid: hostUid, gid: hostUid } : undefined;
    const launcher = new MountLauncher({
      settings: this.settings,
      source: this.source,
      keepsNames: true,
      ...more,
      template: this.getTemplate(more.python),
    });
    const whole = {
      file: 'sh',
      args: ['-c', shellLoop],
      env: { PATH: '/usr/bin:/bin' },
      folder: this.project,
      ...command,
    };
    const worker = await launcher.launch(whole, {
      folder,
      account,
      mark: 'test',
      limits: testNodeLimits,
      gpus: more.gpus,
      folders: more.folders,
    });
    if (this.kind === 'ordinary') chownSync(join(folder, 'tmp'), hostUid, hostUid);
    this.#workers.push(worker);
    return worker;
  }

  /** Starts a shell. `run` resolves with the output of a line, to which it adds the exit code after a failure. */
  async startShell(more: Parameters<MountBench['launch']>[1] = {}) {
    const worker = await this.launch({}, more);
    const send = connect(worker.channel, worker.channel);
    const run = async (line: string): Promise<string> => (await send(line)).join('\n').replace(/@0$/, '').trim();
    return { worker, mount: worker.mount, run };
  }

  /** Returns a Python that runs as an ordinary user, with its own /dev/fuse that every user can open. */
  #writeOrdinaryPython(): string {
    const path = join(this.root, 'python');
    const own = join(this.root, 'own');
    const script = [
      `mount -t tmpfs -o mode=755 none ${own} && mkdir ${own}/clone && mount --bind ${resolve(__dirname, '../../../../..')} ${own}/clone`,
      `mknod -m 666 ${own}/fuse c 10 229 && mount --bind ${own}/fuse /dev/fuse`,
      `chown ${hostUid} .n-*`,
      `exec setpriv --reuid=${hostUid} --regid=${hostUid} --clear-groups ${python} -I -S -B -X utf8 ${own}/clone/extensions/workspace/mount/python/mount.py ${own}/clone/libs/runtime/sandbox/python`,
    ];
    mkdirSync(own, { recursive: true });
    writeFileSync(path, `#!/bin/sh\nexec unshare --mount sh -c '${script.join(' && ')}'\n`, { mode: 0o755 });
    return path;
  }

  async close(): Promise<void> {
    for (const worker of this.#workers) worker.signal('SIGKILL');
    await Promise.all(this.#workers.map(({ exited }) => exited));
    for (const template of this.#templates.values()) await template.stop();
    await Promise.all([this.replay.close(), this.source.helper.close()]);
    for (const { channel, stdout, stderr } of this.#workers)
      for (const stream of [channel, stdout, stderr]) stream.destroy();
  }

  #findZone(path: string): Zone {
    if (path.includes('/__pycache__')) return 'cache';
    if (!isInsideFolder(path, this.root)) return 'software';
    if (path.includes('/project/.git')) return 'private';
    return Object.entries(zones).find(([name]) => isInsideFolder(path, join(this.home, name)))?.[1] ?? 'private';
  }

  get settings(): RemoteSettings {
    const accounts = { passwd: `ada:x:1234:567::${this.home}:/bin/sh\n`, group: 'lab:x:567:\n' };
    return {
      folder: this.project,
      home: this.home,
      uid: 1234,
      gid: 567,
      umask: 0o022,
      limits: {},
      sharedFolders: [],
      accounts,
      variables: {},
      secrets: [],
      profile: '',
    };
  }
}
