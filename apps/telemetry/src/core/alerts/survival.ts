import { type Member, type ReplyOf, type Survival, type examineReplication, formatList } from '@das/contracts';

type Servers = ReplyOf<typeof examineReplication>;
type AliveNode = Pick<Member, 'node' | 'address' | 'services'>;

/** A reason why the cluster does not survive. `isLoss`: the cluster was set up to survive, so the reason causes an alert. */
type Weakness = { readonly message: string; readonly isLoss: boolean; readonly stopsCommits?: true } | false;

/** The verdict, and the reasons that cause an alert. */
export interface FaultToleranceAssessment {
  readonly survival: Survival;
  readonly losses: readonly string[];
}

/** With fewer servers, the primary has no standby after a loss. */
const serversMin = 3;
const getHost = (address: string): string => address.replace(/:\d+$/, '').replace(/^\[|\]$/g, '');

/** Parses `synchronous_standby_names`, such as `ANY 1 (a, "b")`. A commit waits for `needed` standbys with these names. */
function parseSynchronous(text: string): { needed: number; names: string[] } {
  const [, count = '1', list = text] = /^(?:any|first)?\s*(\d+)\s*\((.*)\)$/is.exec(text.trim()) ?? [];
  const names = (list.toLowerCase().match(/"[^"]*"|[^\s,]+/g) ?? []).map((name) => name.replaceAll('"', ''));
  return { needed: Number(count), names };
}

function findDatabaseWeakness({ primary, synchronousNames, standbys, databaseHosts }: Servers): Weakness {
  if (synchronousNames === '') {
    const message = 'commits wait for no standby, so a failover can lose them; set synchronous_standby_names';
    return { message: standbys.length === 0 ? 'the database runs on one machine' : message, isLoss: false };
  }
  const { needed, names } = parseSynchronous(synchronousNames);
  const ready = standbys.filter(
    ({ name, state }) =>
      (state ?? 'streaming') === 'streaming' && names.some((one) => ['*', name.toLowerCase()].includes(one)),
  );
  if (ready.length < needed) {
    const what = ready.length === 0 ? 'no standby is ready' : `only ${ready.length} of ${needed} standbys are ready`;
    return {
      message: `${what}, so commits wait; if the primary fails now, the cluster waits until it returns`,
      isLoss: true,
      stopsCommits: true,
    };
  }
  const isLoss = databaseHosts >= serversMin || names.length > needed;
  if (ready.length === needed) {
    const listed = formatList(ready.map(({ name }) => name));
    return {
      message: `the database has no spare standby besides ${listed}, so commits wait if another machine fails; start or replace the missing one (\`das node replace\` on server machines)`,
      isLoss,
    };
  }
  const addresses = [primary, ...ready.map(({ address }) => address)].filter((address) => address !== null);
  const isShared = new Set(addresses).size < Math.min(addresses.length, needed + 2);
  return isShared && { message: 'servers of the database share a machine', isLoss: false };
}

function findBusWeakness({ busServers }: Servers): Weakness {
  if (busServers === undefined) return { message: 'the message bus runs on one machine', isLoss: false };
  if (busServers.length === 0)
    return { message: 'NATS announces no other server; start the others, and do not set no_advertise', isLoss: false };
  const [first, ...others] = new Set(busServers.map(getHost));
  return others.length === 0 && { message: `NATS runs only on ${first}`, isLoss: busServers.length === 1 };
}

/** Without a results-store or a job-splitter, no job runs. */
function findNodeWeakness(nodes: readonly AliveNode[], isLoss: boolean): Weakness {
  const countMachines = (service: string): number =>
    new Set(
      nodes.flatMap(({ node, address, services }) =>
        services.includes(service) ? (address === 'bus' ? node : getHost(address)) : [],
      ),
    ).size;
  const scarce = ['results-store', 'job-splitter'].filter((service) => countMachines(service) < 2);
  return scarce.length > 0 && { message: `only one machine runs a node with ${formatList(scarce)}`, isLoss };
}

/** Decides whether the cluster survives the loss of any one machine. It assumes that something promotes a standby, as Patroni does. */
export function assessFaultTolerance(servers: Servers, nodes: readonly AliveNode[]): FaultToleranceAssessment {
  const { primary, standbys, synchronousNames, hasObjectFolder } = servers;
  const database = findDatabaseWeakness(servers);
  const isReplicated = synchronousNames !== '';
  // If the database has no synchronous standby, the other reasons would only distract.
  const others = [
    findBusWeakness(servers),
    findNodeWeakness(nodes, !database),
    hasObjectFolder && {
      message: 'objects are in a folder, which may be on one machine; set DAS_OBJECTS to postgres or S3',
      isLoss: false,
    },
  ];
  const weaknesses = [database, ...(isReplicated ? others : [])].filter((weakness) => weakness !== false);
  const isLocal = primary === null || /^(127\.|::1$)/.test(primary);
  const name = isLocal ? undefined : (nodes.find(({ address }) => getHost(address) === primary)?.node ?? primary);
  return {
    survival: {
      survives: weaknesses.length === 0,
      commitsWait: weaknesses.some(({ stopsCommits }) => stopsCommits),
      reasons: weaknesses.map(({ message }) => message),
      ...(name !== undefined && { primary: name }),
      standbys: standbys.map((standby) => standby.name),
    },
    losses: weaknesses.flatMap(({ message, isLoss }) => (isLoss ? message : [])),
  };
}

/** The verdict while no database replies. */
export const withoutPrimary: Survival = {
  survives: false,
  commitsWait: true,
  reasons: [
    'no primary database replies, so commits wait; a failover takes about 30 s, if a majority of the servers runs and a standby has every commit',
  ],
  standbys: [],
};
