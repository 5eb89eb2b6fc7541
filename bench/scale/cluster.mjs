// A secured cluster in which each role has a process of its own, so that the CPU time of a role is the CPU time of a process.
import { cp, mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import * as authorities from '../../libs/foundation/authority/dist/index.js';
import { signSystemUser } from '../../libs/foundation/authority/dist/nats-claims.js';
import { api, registerNode } from '../../libs/foundation/contracts/dist/index.js';
import { parseNodeId } from '../../libs/foundation/kernel/dist/index.js';
import { TypedServiceBus, connectNats } from '../../libs/foundation/messaging/dist/index.js';
import { SystemClock, createId, readCredential, writeCredential } from '../../libs/foundation/platform/dist/index.js';
import { startCluster } from '../../libs/launcher/supervisor/dist/index.js';
import { getAuthorityFile, getKeyringFile } from '../../libs/launcher/cluster-home/dist/index.js';
import { createClient, rejectOnAbort, withFolder } from '../lib/cluster.mjs';
import { measuredEnv } from '../lib/processes.mjs';

export const clock = new SystemClock();
const lifetimeMs = 86_400_000;
const services = { store: 'membership,results-store', leader: 'membership,election,job-splitter' };
/** The first two names in the alphabet collect the telemetry. `api` also accepts the job. The last two nodes have nothing to do. */
const joining = /** @type {const} */ ({ api: 'control', collector: 'control', observer: 'control', worker: 'worker' });
const env = {
  DAS_NODE_PROGRAM: join(import.meta.dirname, '../../dist/node.js'),
  ...measuredEnv,
  DAS_SLOTS: '1',
  DAS_INITIAL_CONFIG: `sandbox=on election-priority=leader=2,collector=1 ${process.env.DAS_INITIAL_CONFIG ?? ''}`,
};

/**
 * Starts the cluster, calls `use` with it, and then removes it, even after Ctrl-C.
 * @template T
 * @param {(cluster: Awaited<ReturnType<typeof startNodes>>) => Promise<T>} use
 */
export function withScaleCluster(use) {
  return withFolder(async (folder, signal) => {
    const closers = [];
    try {
      return await Promise.race([use(await startNodes(folder, signal, closers)), rejectOnAbort(signal)]);
    } finally {
      for (const close of closers.reverse()) await close();
    }
  });
}

/** Repeats `check` until it resolves with a true value. @throws Error after `withinMs`. */
export async function waitFor(what, check, withinMs = 60_000) {
  for (const until = clock.monotonic() + withinMs; clock.monotonic() < until; await pause(200))
    if (await check().catch(() => false)) return;
  throw new Error(`waited ${withinMs / 1000} s for ${what}`);
}

async function startNodes(home, signal, closers) {
  const start = async (options) => {
    const started = await startCluster({ revive: false, signal, ...options });
    closers.push(() => started.stop());
    return started;
  };
  const nodeEnv = (name) => ({ DAS_NODE_SERVICES: services[name] });
  const first = await start({ home, nodes: Object.keys(services), env: { ...env, DAS_TLS: 'on' }, nodeEnv });
  const access = await openAccess(first, closers);
  const nodes = Object.fromEntries(first.nodes.map((node) => [node.name, node]));
  const connectApi = (urls) => createClient({ urls, token: first.token }, access.ca);
  const ofLeader = connectApi(first.urls);
  await waitFor('a leader', async () => (await ofLeader.call(api.getLeader, {})).leader === 'leader');
  const joinNode = async ([name, role]) => {
    const own = join(home, name);
    await mkdir(join(own, 'credentials'), { recursive: true, mode: 0o700 });
    await writeCredential(join(own, 'credentials', `${name}.json`), await access.admit(name, role, true));
    await mkdir(dirname(getKeyringFile(own, name)), { recursive: true, mode: 0o700 });
    await cp(getKeyringFile(home, 'leader'), getKeyringFile(own, name));
    const joined = { url: first.urls[0], role };
    const options = { home: own, nodes: [name], natsUrl: first.natsUrl, databaseUrl: 'none', joined, env };
    [nodes[name]] = (await start(options)).nodes;
  };
  // After a failure, the other starts must end before their nodes can be stopped.
  const starts = Object.entries(joining).map(joinNode);
  await Promise.allSettled(starts).then(() => Promise.all(starts));
  const das = connectApi([nodes.api.rest]);
  for (const node of Object.keys(joining)) await waitFor(`${node} to drain`, () => das.call(api.drainNode, { node }));
  const processes = { ...nodes, postgres: first.postgres, nats: first.nats };
  return { ...access, das, leaderApi: connectApi([nodes.leader.rest]), nodes, processes, signal, closers };
}

/** Uses the authority of the cluster to admit nodes, and to read the counters of the NATS server. */
async function openAccess({ home, natsUrl: url }, closers) {
  const authority = await authorities.loadAuthority(getAuthorityFile(home, {}));
  const ca = authority.ca.certificate;
  const like = readCredential(join(home, 'credentials/store.json'));
  const connect = async (credential, service) => {
    const node = parseNodeId(credential.name);
    const options = { url, name: `${node}/${service}`, sender: { node, isVerified: true }, timeoutMs: 30_000 };
    const bus = await connectNats({ ...options, getCredential: () => credential });
    return new TypedServiceBus(bus, { node, service, role: credential.role }, clock, createId);
  };
  const bus = await connect(like, 'bench');
  closers.push(() => bus.close());
  const { natsSeed, natsKey } = authorities.createNatsKeys();
  const natsJwt = await signSystemUser(authority, natsKey, clock.now() + lifetimeMs);
  const system = await connectNats({ url, name: 'bench', getCredential: () => ({ natsJwt, natsSeed, ca }) });
  closers.push(() => system.close());
  return {
    ca,
    connect,
    /** Registers a node and returns its credential. */
    async admit(name, role, isReal = false) {
      const keys = isReal ? await authorities.createNodeKeys(name, ['127.0.0.1']) : authorities.createNatsKeys();
      const node = { name, role, natsKey: keys.natsKey };
      await bus.request(registerNode, node);
      const terms = { now: clock.now(), lifetimeMs, like };
      const issued = await authorities.issueNodeCredential(authority, { ...keys, ...node }, terms);
      return authorities.toNodeCredential(issued, keys);
    },
    /** Returns how many messages the NATS server has delivered to each real node. Their connections are the oldest ones. */
    async countMessages() {
      const reply = await system.connection.request('$SYS.REQ.SERVER.PING.CONNZ', '{"limit":100}', { timeout: 30_000 });
      const counts = {};
      for (const { name = '', out_msgs: count } of /** @type {any} */ (reply.json()).data.connections) {
        const [node] = name.split('/');
        counts[node] = (counts[node] ?? 0) + count;
      }
      return counts;
    },
  };
}
