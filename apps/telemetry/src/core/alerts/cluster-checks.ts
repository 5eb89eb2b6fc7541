import {
  type AlertCode,
  type Finding,
  type Member,
  type ReplyOf,
  type examineDatabase,
  type examineNode,
  areVersionsCompatible,
  limits,
} from '@das/contracts';
import { formatBytes } from '@das/kernel';
import type { Problem } from './alert-registry.js';

/** An alive node. The optional fields are missing if the node has not replied. */
export interface CheckedNode extends Pick<Member, 'node' | 'address' | 'version' | 'restUrl' | 'services'> {
  /** Smallest difference between its clock and the clock of the database that fits the duration of the requests (ms). */
  readonly clockErrorMs?: number;
  readonly unreachable?: readonly string[];
  /** The members that do not reply to its UDP packets. */
  readonly silent?: readonly string[];
  readonly hasNamesake?: boolean;
  readonly credential?: ReplyOf<typeof examineNode>['credential'];
  readonly freeDiskBytes?: number | undefined;
}

/** The data that the checks of the cluster examine. */
export interface CheckedFacts {
  readonly nodes: readonly CheckedNode[];
  readonly database: ReplyOf<typeof examineDatabase>;
}

/** A result of a check. `isChoice`: the state is often intended, so it causes no alert. */
type Flaw = { readonly message: string; readonly isFault?: boolean; readonly isChoice?: boolean } | false;

/** Maximum number of findings that one check lists. A further finding counts the others. */
const findingsMax = 10;
const hourMs = 3_600_000;
const backupAgeMsMax = 7 * 24 * hourMs;
const caNoticeDays = 365;
const clockErrorMs = { warning: 1_000, fault: 300_000 };

/** Returns whether `host:port` or a URL names a loopback address. */
export const isLoopback = (address: string): boolean => /^(\w+:\/\/)?(127\.|localhost\b|\[::1\])/.test(address);

const checkClocks = ({ nodes }: CheckedFacts): Flaw[] =>
  nodes.map(
    ({ node, clockErrorMs: ms = 0 }) =>
      ms > clockErrorMs.warning && {
        isFault: ms > clockErrorMs.fault,
        message: `the clocks of ${node} and of the database differ by ${Math.round(ms / 1_000)} s; run \`timedatectl set-ntp true\` on both machines`,
      },
  );

function checkNetwork({ nodes }: CheckedFacts): Flaw[] {
  const hasNetwork = nodes.some(({ address }) => address !== 'bus' && !isLoopback(address));
  return nodes.flatMap(({ node, address, unreachable = [], silent = [], hasNamesake = false }) => [
    hasNamesake && {
      isFault: true,
      message: `two nodes have the name ${node}; stop one, and start it with another --name`,
    },
    silent.length > 0 && {
      message: `${node} gets no reply over UDP from ${silent.join(', ')}; open their gossip ports for UDP`,
    },
    unreachable.length > 0 && {
      message: `${node} cannot connect to ${unreachable.join(', ')}; open these ports, or join with --outbound-only`,
    },
    hasNetwork &&
      isLoopback(address) && { message: `${node} announces ${address} to other machines; start it with --bind ADDR` },
  ]);
}

const checkAccess = ({ nodes, database }: CheckedFacts): Flaw[] => [
  ...nodes.map(
    ({ node, restUrl = '' }) =>
      restUrl.startsWith('http:') &&
      !isLoopback(restUrl) && {
        isChoice: true,
        message: `${node} accepts tokens without TLS; unset DAS_TLS, unless only a proxy with TLS can reach it`,
      },
  ),
  nodes.some(({ credential }) => credential?.isBusShared) && {
    isChoice: true,
    message:
      'the broker has no permissions, so each node can act as any other; use the NATS server that `das up` starts',
  },
  ...database.unusedTokens.map((id) => ({
    message: `the token ${id} never expires, and was unused for 90 days; run \`das token revoke ${id}\``,
  })),
  database.isSuperuser && {
    message: 'the nodes are a superuser of Postgres; set DAS_DATABASE_URL to a user that only owns the database',
  },
  !database.isLocal &&
    !database.hasTls && {
      isChoice: true,
      message: 'the connection to Postgres has no TLS; add ?sslmode=verify-full to DAS_DATABASE_URL',
    },
];

/** Nodes renew at two thirds of the time. The check leaves them a little longer, so that a normal renewal causes no warning. */
const checkExpiry = ({ nodes, database: { now } }: CheckedFacts): Flaw[] =>
  nodes.map(
    ({ node, credential }) =>
      credential !== undefined &&
      credential.expiresAt - now < 0.3 * (credential.expiresAt - credential.issuedAt) && {
        isFault: credential.expiresAt <= now,
        message: `the credential of ${node} has ${Math.max(0, Math.floor((credential.expiresAt - now) / hourMs))} hours left; start a node that has authority.json, which renews it`,
      },
  );

function checkCaExpiry({ nodes, database: { now } }: CheckedFacts): Flaw {
  const leftMs = Math.min(...nodes.map(({ credential }) => credential?.caExpiresAt ?? Infinity)) - now;
  const days = Math.max(0, Math.floor(leftMs / (24 * hourMs)));
  const message = `the CA has ${days} days left; run \`das down\` and \`das cluster rotate-keys all\`, and let the machines join again`;
  return days < caNoticeDays && { isFault: leftMs <= 0, message };
}

function checkVersions({ nodes }: CheckedFacts): Flaw[] {
  const versions = [...new Set(nodes.flatMap(({ version }) => version ?? []))].sort();
  const isFault = versions.some((one) => versions.some((other) => !areVersionsCompatible(one, other)));
  // A rolling restart needs versions that can work together.
  const remedy = isFault
    ? 'run `das down` on all machines, install one version, and start them again'
    : 'install one version on all machines, and run `das cluster restart --rolling`';
  const message = `the nodes run ${versions.join(', ')}; ${remedy}`;
  return [versions.length > 1 && { isFault, message }];
}

function checkSafety({ nodes, database }: CheckedFacts): Flaw[] {
  const { now, backupAt, oldestJobAt, bytes, retentionMs, connectionsMax, poolSize, isLocal } = database;
  const stores = nodes.filter(({ services }) => services.includes('results-store'));
  const ageMs = now - (oldestJobAt ?? now);
  // The free space is known only if the database is on the machine of the nodes. Less than an hour of jobs does not show a rate.
  const free = isLocal ? Math.min(...stores.map(({ freeDiskBytes = Infinity }) => freeDiskBytes)) : Infinity;
  const growth = ageMs < hourMs ? 0 : (bytes * retentionMs) / ageMs - bytes;
  // The retention deletes jobs, so the oldest job of an old cluster can be younger than a week.
  const isOverdue = backupAt === null ? ageMs > backupAgeMsMax - 24 * hourMs : now - backupAt > backupAgeMsMax;
  return [
    isOverdue && {
      isChoice: backupAt === null,
      message: 'no backup was taken in the last 7 days; run `das cluster backup FILE`',
    },
    nodes.length > limits.nodesMax && {
      message: `the cluster has ${nodes.length} nodes, but supports ${limits.nodesMax}, so the load of some nodes is unknown; stop the others`,
    },
    growth > free && {
      message: `at the present rate, the database grows by ${formatBytes(growth)}, but ${formatBytes(free)} are free; lower job-retention with das config set`,
    },
    stores.length * poolSize > connectionsMax && {
      message: `the nodes can open ${stores.length * poolSize} connections, but Postgres accepts ${connectionsMax}; raise max_connections`,
    },
  ];
}

/** In a large cluster, replies can come too late. The other checks then know nothing about these nodes. */
function checkReplies({ nodes }: CheckedFacts): Flaw {
  const silent = nodes.filter(
    ({ services, clockErrorMs }) => services.includes('telemetry') && clockErrorMs === undefined,
  );
  const message = `${silent.length} nodes did not reply in time, so they were not checked; run \`das doctor\` again`;
  return silent.length > findingsMax && { isChoice: true, message };
}

/** The checks of the cluster. `das doctor` prints their findings, and the alerts report their changes. */
const checks: readonly { what: string; code: AlertCode; ok: string; find: (facts: CheckedFacts) => Flaw[] }[] = [
  { what: 'clock', code: 'CLOCK_DIFFERS', ok: 'the nodes agree with the database', find: checkClocks },
  {
    what: 'network',
    code: 'NETWORK_BLOCKED',
    ok: 'the nodes reach each other',
    find: (facts) => [checkReplies(facts), ...checkNetwork(facts)],
  },
  { what: 'access', code: 'ACCESS_UNSAFE', ok: 'no unsafe setting', find: checkAccess },
  {
    what: 'expiry',
    code: 'CREDENTIAL_EXPIRES',
    ok: 'no credential expires soon',
    find: (facts) => [...checkExpiry(facts), checkCaExpiry(facts)],
  },
  { what: 'versions', code: 'VERSIONS_DIFFER', ok: 'all nodes run the same version', find: checkVersions },
  { what: 'safety', code: 'DATA_AT_RISK', ok: 'no overdue backup, and enough capacity', find: checkSafety },
];

/** Codes of the alerts that {@link findCheckProblems} reports. */
export const checkCodes = checks.map(({ code }) => code);

/** Returns at least one finding for each check. */
export const listFindings = (facts: CheckedFacts): Finding[] =>
  checks.flatMap(({ what, ok, find }): Finding[] => {
    const flaws = find(facts).filter((flaw) => flaw !== false);
    if (flaws.length === 0) return [{ level: 'ok', what, message: ok }];
    const rest = flaws.splice(findingsMax);
    const more = {
      message: `${rest.length} more findings of this check`,
      isFault: rest.some(({ isFault }) => isFault),
    };
    const shown = rest.length === 0 ? flaws : [...flaws, more];
    return shown.map(({ message, isFault }) => ({ level: isFault === true ? 'fault' : 'warning', what, message }));
  });

/** Returns at most one problem for each check. */
export const findCheckProblems = (facts: CheckedFacts): Problem[] =>
  checks.flatMap(({ code, find }) => {
    const [first, ...more] = find(facts).flatMap((flaw) => (flaw && flaw.isChoice !== true ? flaw.message : []));
    const rest = more.length > 0 ? ` (\`das doctor\` lists ${more.length} more)` : '';
    return first === undefined ? [] : { code, text: `${first.slice(0, 900)}${rest}` };
  });
