import { chmod, chown, mkdir, readdir, rm, symlink, writeFile } from 'node:fs/promises';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { previous } from '../lab/old-releases.js';
import type { Ended } from '../support/command-line.js';
import { repository, until, writeFiles } from '../support/harness.js';
import { listDescendants } from '../support/processes.js';
import { type ControlPlane, type Started, namespace, readOutput, toIsolated } from './control-plane.js';
import {
  type ApiObject,
  type Peer,
  type Probe,
  type Source,
  type Volume,
  listHosts,
  listKind,
  toFirewall,
} from './objects.js';

type Pod = ApiObject<'Pod'>;

/** The hosts of the network that pods get. */
export const podHosts = Array.from({ length: 10 }, (_, index) => `pod-${index}`);
/** The place of the package in the image of infra/Dockerfile. */
const installed = '/usr/local/lib/node_modules/das-node';
/** The image with the previous release. All other images have this version. */
export const previousImage = `das-node:${previous.version}`;
/** The time that the startup probes of the chart give a pod. */
export const podStartMsMax = 300_000;

interface Running {
  readonly pod: Pod;
  readonly started: Started;
  /** Returns the command line that runs a program with the files, the variables and the user of the container. */
  readonly enter: (words: readonly string[]) => string[];
  readonly mounts: readonly string[];
}

/**
 * Replaces the kubelet, the DNS and the network plugin. It starts the command of a pod as a plain process, with the variables, volumes and
 * user from the API server, a read-only root, and namespaces of its own. The programs of this machine replace the images.
 */
export class Pods {
  #objects: ApiObject[] = [];
  readonly #hosts = new Map<string, string>();
  readonly #running = new Map<string, Running>();

  /** `others`: pods that the test provides itself. Each runs on the host with its name. */
  constructor(
    private readonly plane: ControlPlane,
    private readonly others: readonly Omit<Peer, 'address'>[],
  ) {}

  /** Reads the objects of the namespace, gives new pods an address, and applies the network policies. */
  async refresh(): Promise<ApiObject[]> {
    const text = await this.plane.ask('kubectl get pods,secrets,configmaps,services,networkpolicies,clusters -o json');
    this.#objects = (JSON.parse(text) as { items: ApiObject[] }).items;
    for (const { metadata } of listKind(this.#objects, 'Pod'))
      if (!this.#hosts.has(metadata.name)) this.#hosts.set(metadata.name, podHosts[this.#hosts.size]!);
    const peers = this.#listPeers();
    for (const peer of peers) {
      const rules = toFirewall(listKind(this.#objects, 'NetworkPolicy'), peer, peers);
      await readOutput(this.plane.startOn(this.#getHost(peer.name), ['nft', rules]).ended);
    }
    return this.#objects;
  }

  /** Waits until Kubernetes has created this number of pods for a component, and starts them. Returns their names. */
  async start(component: string, count: number): Promise<string[]> {
    const pods = await until(`Kubernetes has admitted the pods of ${component}`, async () => {
      const all = listKind(await this.refresh(), 'Pod');
      const found = all.filter(({ metadata }) => metadata.labels?.['app.kubernetes.io/component'] === component);
      return found.length === count && found;
    });
    for (const pod of pods) await this.#startPod(pod);
    return pods.map(({ metadata }) => metadata.name);
  }

  /** Waits until all probes of the pod succeed. @throws Error with its log if it exits. */
  async waitUntilReady(name: string): Promise<void> {
    const { startupProbe, livenessProbe, readinessProbe } = this.#running.get(name)!.pod.spec.containers[0];
    for (const probe of [startupProbe, livenessProbe, readinessProbe].filter((each) => each !== undefined))
      await this.waitFor(name, `passes ${JSON.stringify(probe)}`, () => this.#probe(name, probe));
  }

  /** Waits for a condition that a pod causes. @throws Error with its log if it exits, or after a timeout. */
  async waitFor(name: string, what: string, look: () => Promise<boolean>): Promise<void> {
    const { started } = this.#running.get(name)!;
    const hasExited = (): boolean => started.child.exitCode !== null;
    const isOver = async () => hasExited() || (await look()) || sleep(1_000, false);
    const isTrue = await until(what, isOver, podStartMsMax).catch(() => false);
    if (!isTrue || hasExited()) throw new Error(`${name} never ${what}:\n${started.stdout()}${started.stderr()}`);
  }

  /** Runs a command like `kubectl exec`. */
  exec(name: string, words: readonly string[]): Promise<Ended> {
    const { mounts, enter } = this.#running.get(name)!;
    return this.plane.startOn(this.#getHost(name), toIsolated(mounts, enter(words))).ended;
  }

  /** Sends a signal to the command of the pod. Its two ancestors belong to bubblewrap. */
  stop(name: string, signal: NodeJS.Signals): Promise<Ended> {
    const { child, ended } = this.#running.get(name)!.started;
    process.kill(listDescendants(child.pid!)[2]!, signal);
    return ended;
  }

  /** Stops a pod of a StatefulSet, and starts its successor, as a rollout does. Resolves when that is ready. */
  async replace(name: string): Promise<void> {
    await this.stop(name, 'SIGTERM');
    await this.plane.ask(`kubectl delete pod ${name} --ignore-not-found`);
    const find = async () => listKind(await this.refresh(), 'Pod').find(({ metadata }) => metadata.name === name);
    await this.#startPod(await until(`Kubernetes has created ${name} again`, find));
    await this.waitUntilReady(name);
  }

  /** Returns the text of /etc/hosts. */
  formatHosts(): string {
    const { network } = this.plane;
    const fixed = ['127.0.0.1 localhost', `${network.address('api')} kubernetes.default.svc`];
    return `${[...fixed, ...listHosts(listKind(this.#objects, 'Service'), this.#listPeers())].join('\n')}\n`;
  }

  #getHost(name: string): string {
    return this.#hosts.get(name) ?? name;
  }

  #listPeers(): Peer[] {
    const pods = listKind(this.#objects, 'Pod').map(({ metadata: { name, labels = {} }, spec: { subdomain } }) => {
      return { name, labels, namespace, subdomain };
    });
    const { network } = this.plane;
    return [...pods, ...this.others].map((peer) => ({ ...peer, address: network.address(this.#getHost(peer.name)) }));
  }

  async #probe(name: string, { exec, httpGet }: Probe): Promise<boolean> {
    if (httpGet === undefined) return (await this.exec(name, exec!.command)).code === 0;
    const { ports = [] } = this.#running.get(name)!.pod.spec.containers[0];
    const port = ports.find((each) => each.name === httpGet.port)?.containerPort;
    const host = this.#getHost(name);
    const url = `${httpGet.scheme}://${this.plane.network.address(host)}:${port}${httpGet.path}`;
    return (
      (await this.plane.startOn(host, ['wget', '-qO-', '--tries=1', '--no-check-certificate', url]).ended).code === 0
    );
  }

  async #startPod(pod: Pod): Promise<void> {
    const { name } = pod.metadata;
    const [{ image, command, env, workingDir = '/', volumeMounts }] = pod.spec.containers;
    const host = this.#getHost(name);
    const folder = join(this.plane.folder, name);
    const fields: Record<string, string> = { 'metadata.name': name, 'status.podIP': this.plane.network.address(host) };
    const variables: Record<string, string> = { PATH: '/usr/local/bin:/usr/bin:/usr/sbin', NODE_ENV: 'production' };
    const expand = (text: string): string =>
      text.replaceAll(/\$\((\w+)\)/g, (all, key: string) => variables[key] ?? all);
    for (const { name: key, value = '', valueFrom } of env)
      variables[key] = valueFrom ? fields[valueFrom.fieldRef.fieldPath]! : expand(value);
    const mounts = await createRoot(folder, image, `${this.formatHosts()}${fields['status.podIP']} ${name}\n`);
    for (const volume of pod.spec.volumes) await this.#createVolume(pod, volume, join(folder, volume.name));
    for (const mount of volumeMounts)
      mounts.push(mount.readOnly ? '--ro-bind' : '--bind', join(folder, mount.name), mount.mountPath);
    mounts.push('--unshare-uts', '--hostname', name, '--chdir', workingDir, '--dir', '/proc', '--remount-ro', '/');
    const { runAsUser, runAsGroup } = pod.spec.securityContext;
    const user = `setpriv --reuid ${runAsUser} --regid ${runAsGroup} --clear-groups --no-new-privs --bounding-set -all`;
    const settings = Object.entries(variables).map(([key, value]) => `${key}=${value}`);
    const enter = (words: readonly string[]): string[] => [...user.split(' '), 'env', '-i', ...settings, ...words];
    this.#running.set(name, {
      pod,
      mounts,
      enter,
      started: this.plane.serve(host, enter(command.map(expand)), mounts),
    });
  }

  /** Like the kubelet, leaves the volume to root and the group `fsGroup`, and links the files. Only a claimed volume outlives its pod. */
  async #createVolume(pod: Pod, volume: Volume, folder: string): Promise<void> {
    const { fsGroup } = pod.spec.securityContext;
    if (volume.persistentVolumeClaim !== undefined && existsSync(folder)) return;
    await rm(folder, { recursive: true, force: true });
    await mkdir(folder);
    await chown(folder, 0, fsGroup);
    await chmod(folder, 0o2777);
    const mode = (volume.projected ?? volume.secret ?? volume.configMap)?.defaultMode;
    for (const source of volume.projected?.sources ?? [volume])
      for (const [path, content] of await this.#readSource(pod, source)) {
        await writeFile(join(folder, `..${path}`), content, { mode });
        await symlink(`..${path}`, join(folder, path));
      }
  }

  async #readSource(pod: Pod, { secret, configMap, serviceAccountToken }: Source): Promise<[string, Buffer][]> {
    if (serviceAccountToken) {
      const token = await this.plane.ask(`kubectl create token ${pod.spec.serviceAccountName}`);
      return [[serviceAccountToken.path, Buffer.from(token.trim())]];
    }
    const reference = secret ?? configMap;
    if (reference === undefined) return [];
    const name = reference.secretName ?? reference.name;
    const data = listKind(this.#objects, secret ? 'Secret' : 'ConfigMap').find(
      (each) => each.metadata.name === name,
    )?.data;
    if (data === undefined) throw new Error(`${pod.metadata.name} needs ${name}, which is missing or empty`);
    const items = reference.items ?? Object.keys(data).map((key) => ({ key, path: key }));
    return items.map(({ key, path }) => [path, Buffer.from(data[key]!, secret ? 'base64' : 'utf8')]);
  }
}

/** Returns the options of bubblewrap for a root that resembles the image. */
async function createRoot(folder: string, image: string, hosts: string): Promise<string[]> {
  const clone = image === previousImage ? previous.folder : repository;
  await mkdir(folder, { recursive: true });
  await writeFiles(folder, { hosts });
  await writeFile(join(folder, 'das'), `#!/bin/sh\nexec node ${installed}/dist/das.js "$@"\n`, { mode: 0o755 });
  const parents = ['bin', 'lib', 'lib/node_modules', 'lib/node_modules/das-node'].flatMap((path) => [
    '--dir',
    `/usr/local/${path}`,
  ]);
  return [
    ...['/usr', '/etc', '/bin', '/lib', '/lib64', '/sys'].flatMap((path) => ['--ro-bind-try', path, path]),
    ...['--dev', '/dev', '--dir', '/setup', '--tmpfs', '/usr/local', ...parents],
    // The folder of the clone itself may be closed to other users.
    ...(await readdir(clone)).flatMap((name) => ['--ro-bind', join(clone, name), join(installed, name)]),
    ...['--ro-bind', process.execPath, '/usr/local/bin/node'],
    ...['--ro-bind', join(folder, 'das'), '/usr/local/bin/das', '--ro-bind', join(folder, 'hosts'), '/etc/hosts'],
    // The default seccomp profile of container runtimes denies the namespaces that bubblewrap needs.
    ...['--ro-bind-try', '/usr/bin/false', '/usr/bin/bwrap'],
  ];
}
