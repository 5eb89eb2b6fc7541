// @tier release
// One job on the laptop, a host with a mount and a host without one, under random faults.
import { setTimeout as pause } from 'node:timers/promises';
import { createRng } from '@das/kernel';
import { testSeed } from '@das/testing/run';
import { HeldItems, hold } from './held-items.js';
import type { Machine } from './machine.js';
import { removeFuse } from './plain-hosts.js';
import { SshSite } from './site.js';

const site = new SshSite({ servers: ['mount', 'plain'], detectors: {} });
const faultCount = 50;
const items = Array.from({ length: 7 * faultCount }, (_, at) => at + 1);
/** A fault comes at most this long after the end of the items, so that it often meets the return of their files (ms). */
const delayMsMax = 150;
const localItemMs = 3_000;
const outageMs = 2_000;
/** A second run of an item would add a line to one of its files. */
const command = `echo $DAS_NODE >>{}.a; ${hold} head -c 2M /dev/zero >{}.large; echo $DAS_NODE >>{}.b; echo {}`;

const kill = (machine: Machine, pattern: RegExp): number => machine.signal('SIGKILL', pattern);

async function freeze(machine: Machine, pattern: RegExp): Promise<number> {
  machine.signal('SIGSTOP', pattern);
  await pause(outageMs);
  return machine.signal('SIGCONT', pattern);
}

/** Each fault returns the number of its victims. None interrupts an item of the laptop, which has no transaction. */
const faults: Record<string, (host: Machine) => number | Promise<number>> = {
  'kill its workers': (host) => kill(host, /^das: .*worker/),
  'kill its node': (host) => kill(host, /^das: \S+: node /),
  'kill all its processes': (host) => kill(host, /./),
  'pause it': (host) => freeze(host, /./),
  'kill its ssh': ({ name }) => kill(site.laptop, new RegExp(`^ssh .* ${name} sh$`)),
  'cut its link': (host) => host.run('ip link set eth0 down; sleep 2; ip link set eth0 up', 'root').then(() => 1),
  'pause the client': () => freeze(site.laptop, /^node .*das\.js run /),
  'kill NATS': () => kill(site.laptop, /^\S*nats-server /),
};

it(`gives the files of each item once, under ${faultCount} faults`, async () => {
  const { laptop } = site;
  const hosts = ['mount', 'plain'].map((name) => site.getServer(name));
  const rng = createRng(testSeed);
  const choose = <T>(values: readonly T[]): T => values[Math.floor(rng() * values.length)]!;
  await removeFuse(hosts[1]!);
  const held = new HeldItems([laptop, ...hosts]);
  // Without a mount, a killed item may have had effects, so only a retry runs it again.
  const flags = '-S 1/mount,1/plain --return {}.a --set items-per-part=1 --set retries=1';
  // nsenter would stop together with its child, and never continue.
  const job = laptop.shell(`mkdir job; cd job; das run ${flags} '${command}' ::: ${items.join(' ')} & wait`);

  for (let count = 0; count < faultCount; count++) {
    // A host whose item has failed gets the next one when the laptop has run that item.
    const timer = setInterval(() => count > 0 && held.release(laptop), localItemMs);
    await held.waitOn(job, ...hosts).finally(() => clearInterval(timer));
    held.release();
    await pause(rng() * delayMsMax);
    const [name, fault] = choose(Object.entries(faults));
    expect([name, await fault(choose(hosts))]).not.toEqual([name, 0]);
  }

  const { stdout, stderr } = await held.releaseUntil(job);
  expect(stderr).not.toMatch(/^error/m);
  expect(stderr).toContain('[plain] uses');
  expect(stdout).toBe(`${items.join('\n')}\n`);
  const print = `for n in ${items.join(' ')}; do echo $(cat $n.a $n.b; stat -c %s $n.large); done | sort -u; ls -A | wc -l`;
  const whole = ['mount', 'node-1', 'plain'].map((node) => `${node} ${node} ${2 ** 21}`);
  expect(await laptop.run(`cd job; ${print}`)).toBe([...whole, 3 * items.length].join('\n'));
}, 1_500_000);
