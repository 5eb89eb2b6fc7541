/* The fields of Kubernetes objects that the tests read, and the rules of Kubernetes for names and network policies. */

type Labels = Readonly<Record<string, string>>;

interface Selector {
  readonly matchLabels?: Labels;
  readonly matchExpressions?: readonly { key: string; values: readonly string[] }[];
}

export interface Probe {
  readonly httpGet?: { path: string; port: string; scheme: string };
  readonly exec?: { command: string[] };
}

export interface Container {
  readonly image: string;
  readonly command: readonly string[];
  readonly workingDir?: string;
  readonly env: readonly { name: string; value?: string; valueFrom?: { fieldRef: { fieldPath: string } } }[];
  readonly ports?: readonly { name: string; containerPort: number }[];
  readonly volumeMounts: readonly { name: string; mountPath: string; readOnly?: boolean }[];
  readonly startupProbe?: Probe;
  readonly livenessProbe?: Probe;
  readonly readinessProbe?: Probe;
}

interface Reference {
  readonly name?: string;
  readonly secretName?: string;
  readonly items?: readonly { key: string; path: string }[];
  readonly defaultMode?: number;
}

export interface Source {
  readonly secret?: Reference;
  readonly configMap?: Reference;
  readonly serviceAccountToken?: { path: string };
}

export interface Volume extends Source {
  readonly name: string;
  readonly persistentVolumeClaim?: object;
  readonly projected?: { sources: readonly Source[]; defaultMode: number };
}

interface Specs {
  Pod: {
    containers: readonly [Container];
    volumes: readonly Volume[];
    subdomain?: string;
    serviceAccountName: string;
    securityContext: Record<'runAsUser' | 'runAsGroup' | 'fsGroup', number>;
  };
  Service: { selector: Labels };
  NetworkPolicy: {
    podSelector: Selector;
    ingress: readonly {
      from?: readonly { podSelector?: Selector; namespaceSelector?: Selector }[];
      ports: readonly { port: number; protocol: string }[];
    }[];
  };
  Cluster: { bootstrap: { initdb: { database: string; owner: string; secret: { name: string } } } };
  Secret: undefined;
  ConfigMap: undefined;
}

export interface ApiObject<Kind extends keyof Specs = keyof Specs> {
  readonly kind: Kind;
  readonly metadata: { name: string; labels?: Labels };
  readonly spec: Specs[Kind];
  readonly data?: Labels;
}

export const listKind = <Kind extends keyof Specs>(objects: readonly ApiObject[], kind: Kind): ApiObject<Kind>[] =>
  objects.filter((object): object is ApiObject<Kind> => object.kind === kind);

/** A pod as the network sees it. */
export interface Peer {
  readonly name: string;
  readonly address: string;
  readonly labels: Labels;
  readonly namespace: string;
  readonly subdomain?: string | undefined;
}

/** The chart uses only the operator `In`. */
const matches = ({ matchLabels = {}, matchExpressions = [] }: Selector, labels: Labels): boolean =>
  Object.entries(matchLabels).every(([key, value]) => labels[key] === value) &&
  matchExpressions.every(({ key, values }) => values.includes(labels[key] ?? ''));

/** Returns the lines of /etc/hosts that replace the DNS of a namespace. A service leads to its last pod. */
export function listHosts(services: readonly ApiObject<'Service'>[], peers: readonly Peer[]): string[] {
  const toLine = ({ address, namespace }: Peer, name: string): string =>
    `${address} ${name} ${name}.${namespace} ${name}.${namespace}.svc`;
  return services.flatMap(({ metadata: { name }, spec }) => {
    const selected = peers.filter(({ labels }) => matches({ matchLabels: spec.selector }, labels));
    return [
      ...selected.slice(-1).map((peer) => toLine(peer, name)),
      ...selected.filter(({ subdomain }) => subdomain === name).map((peer) => toLine(peer, `${peer.name}.${name}`)),
    ];
  });
}

/** Returns the rules of nftables that enforce the ingress rules of the policies on a pod. */
export function toFirewall(policies: readonly ApiObject<'NetworkPolicy'>[], pod: Peer, peers: readonly Peer[]): string {
  const own = policies.filter(({ spec }) => matches(spec.podSelector, pod.labels));
  const rules = own.flatMap(({ spec }) =>
    spec.ingress.flatMap(({ from = [], ports }) => {
      const isPermitted = ({ labels, namespace }: Peer): boolean =>
        from.length === 0 ||
        from.some(
          ({ podSelector = {}, namespaceSelector: spaces }) =>
            matches(podSelector, labels) &&
            (spaces ? matches(spaces, { 'kubernetes.io/metadata.name': namespace }) : namespace === pod.namespace),
        );
      return peers
        .filter(isPermitted)
        .flatMap(({ address }) =>
          ports.map(({ port, protocol }) => `ip saddr ${address} ${protocol.toLowerCase()} dport ${port} accept`),
        );
    }),
  );
  const chain = ['type filter hook input priority 0', 'iif lo accept', 'ct state established,related accept', ...rules];
  return `flush ruleset\ntable ip pod { chain input {\n${[...chain, own.length > 0 ? 'reject' : ''].join('\n')}\n}\n}\n`;
}
