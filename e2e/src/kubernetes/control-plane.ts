import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { type Ended, startProcess } from '../support/command-line.js';
import type { Network } from '../faults/network/network.js';
import { until, writeFiles } from '../support/harness.js';

export const namespace = 'jobs';
export type Started = ReturnType<typeof startProcess>;

/** Starts a program in a PID namespace of its own. All its processes end with the started process, or with the test. */
export const toIsolated = (mounts: readonly string[], words: readonly string[]): string[] => [
  ...['bwrap', '--die-with-parent', '--unshare-pid', '--unshare-ipc'],
  ...mounts,
  ...['--proc', '/proc', ...words],
];

/** Returns the output of a program. @throws Error with its messages if it has failed. */
export async function readOutput(ended: Promise<Ended>): Promise<string> {
  const { code, stdout, stderr } = await ended;
  if (code !== 0) throw new Error(`exit code ${code}: ${stderr}${stdout}`);
  return stdout;
}

/** The real etcd, API server and controllers of Kubernetes on the host `api`. Its namespace enforces the Pod Security level `restricted`. */
export class ControlPlane {
  readonly #servers: Started[] = [];

  constructor(
    readonly network: Network,
    readonly folder: string,
  ) {}

  async start(): Promise<void> {
    await mkdir(this.folder, { recursive: true });
    await writeFiles(this.folder, createAccessFiles());
    this.#keepRunning('etcd --data-dir etcd');
    const signing =
      '--service-account-key-file key --service-account-signing-key-file key --service-account-issuer test';
    const access = '--token-auth-file tokens --authorization-mode RBAC --cert-dir . --secure-port 443';
    const addresses = `--etcd-servers http://127.0.0.1:2379 --advertise-address ${this.network.address('api')}`;
    const server = this.#keepRunning(`kube-apiserver ${signing} ${access} ${addresses}`);
    const isReady = async () => (await this.run('sleep 2; kubectl get --raw /readyz')).code === 0;
    await until('the API server is ready', isReady, 300_000).catch((cause: unknown) => {
      throw new Error(`the API server has not started:\n${server.stderr().slice(-5_000)}`, { cause });
    });
    const controllers = 'deployment,replicaset,statefulset,serviceaccount,root-ca-cert-publisher';
    const options = '--kubeconfig config --root-ca-file apiserver.crt --leader-elect=false --secure-port 0';
    this.#keepRunning(`kube-controller-manager ${options} --controllers ${controllers}`);
    const labels = {
      'pod-security.kubernetes.io/enforce': 'restricted',
      'pod-security.kubernetes.io/warn': 'restricted',
    };
    const items = [
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace, labels } },
      defineResource('postgresql.cnpg.io', 'v1', 'Cluster'),
      defineResource('keda.sh', 'v1alpha1', 'ScaledObject'),
      defineResource('monitoring.coreos.com', 'v1', 'PodMonitor'),
      defineResource('monitoring.coreos.com', 'v1', 'PrometheusRule'),
      defineResource('monitoring.coreos.com', 'v1alpha1', 'ScrapeConfig'),
    ];
    await this.ask('kubectl apply -f -', JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
    await this.ask('kubectl wait --for condition=Established --timeout 90s crd --all');
  }

  /** The programs of Kubernetes exit if a step of their start takes too long, as it can on a busy machine. */
  #keepRunning(line: string): Started {
    return this.serve('api', ['sh', '-c', `until ${line}; do sleep 1; done`]);
  }

  /** Starts a server on a host of the network. It runs until `stop`. */
  serve(host: string, words: readonly string[], mounts: readonly string[] = ['--dev-bind', '/', '/']): Started {
    const started = this.startOn(host, toIsolated(mounts, words));
    this.#servers.push(started);
    return started;
  }

  startOn(host: string, words: readonly string[], input?: string): Started {
    const env = {
      PATH: `${process.env['PATH']}:/usr/sbin`,
      HOME: this.folder,
      KUBECONFIG: join(this.folder, 'config'),
    };
    return startProcess(this.network.on(host, words), this.folder, env, input);
  }

  /** Runs a shell command line on the host of the API server. */
  run(line: string, input?: string): Promise<Ended> {
    return this.startOn('api', ['bash', '-o', 'pipefail', '-c', line], input).ended;
  }

  /** Like `run`, but returns the output. @throws Error if the command fails. */
  ask(line: string, input?: string): Promise<string> {
    return readOutput(this.run(line, input));
  }

  async stop(): Promise<void> {
    for (const { child } of this.#servers) child.kill('SIGKILL');
    await Promise.all(this.#servers.map(({ ended }) => ended));
  }
}

function createAccessFiles(): Record<string, string> {
  const token = randomUUID();
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const config = {
    clusters: [{ name: 'test', cluster: { server: 'https://localhost', 'certificate-authority': 'apiserver.crt' } }],
    users: [{ name: 'test', user: { token } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test', namespace } }],
    'current-context': 'test',
  };
  return {
    key: String(privateKey.export({ type: 'sec1', format: 'pem' })),
    tokens: `${token},admin,1,system:masters\n`,
    config: JSON.stringify({ apiVersion: 'v1', kind: 'Config', ...config }),
  };
}

/** Replaces the definition of an operator. It accepts all fields, so the API server does not check objects of this kind. */
function defineResource(group: string, version: string, kind: string): object {
  const plural = `${kind.toLowerCase()}s`;
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  const versions = [{ name: version, served: true, storage: true, schema }];
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${group}` },
    spec: { group, scope: 'Namespaced', names: { kind, plural }, versions },
  };
}
