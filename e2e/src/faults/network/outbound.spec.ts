// @tier release
import { needs } from '@das/testing/run';
import { needsCluster, until, waitForEnd } from '../../support/harness.js';
import { expectCompleteResult, work } from '../work.js';
import { Site, root } from './site.js';

needs('root', 'tun', 'iproute', 'nftables');
needsCluster();

const timeoutMs = 900_000;
/** A busy machine can stall a node for seconds, so suspicions last longer than by default. */
const env = { DAS_GOSSIP_TIMINGS: '{"suspicionMult":25}', DAS_GOSSIP_PROFILE: 'cluster' };

let site: Site;
afterEach(() => site?.remove(), timeoutMs);

const waitUntilAlive = (host: string) =>
  until(`${host} has a slot`, async () =>
    (await site.rest.nodes()).some(({ name, state, slots }) => name === host && state === 'alive' && slots > 0),
  );

describe('a node whose firewall drops all incoming connections', () => {
  const firewall =
    'add table inet wall; add chain inet wall in { type filter hook input priority 0; policy drop; }; ' +
    'add rule inet wall in iif lo accept; add rule inet wall in ip protocol tcp ct state established accept';

  /** Waits for the replies to some probes. Each reply changes the round-trip time. */
  async function watchProbes(): Promise<void> {
    let rttMs: number | undefined;
    for (let probes = 0; probes < 4; probes += 1)
      ({ rttMs } = await site.waitForMember('far', 'replies to a probe', (now) => now.rttMs !== rttMs));
  }

  it(
    'stays alive with --outbound-only, and runs parts and commands',
    async () => {
      site = await Site.of([root, 'far'], env);
      await site.run('far', ['nft', firewall]);
      await site.up();
      await site.join('far', '--outbound-only');
      await waitUntilAlive('far');
      await site.das('node', 'drain', root);
      const probing = watchProbes();
      const job = work(8, 0);
      const { id } = await site.rest.submit(job.submission);
      await waitForEnd(site.rest, id);
      await expectCompleteResult(site.rest, id, job);
      expect(await site.das('exec', '--sandbox', '--node', 'far', '--', 'echo', 'behind', 'the wall')).toContain(
        'behind the wall',
      );
      await probing;
      expect(await site.das('nodes', '--wide')).toMatch(/^far +(alive|suspect) .* bus /m);
      expect(await site.listLogTimes(root, 'far is dead')).toEqual([]);
      expect(await site.listLogTimes('far', `${root} is dead`)).toEqual([]);
    },
    timeoutMs,
  );
});
