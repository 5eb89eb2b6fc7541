// @tier release
import { execFileSync } from 'node:child_process';
import { needs } from '@das/testing/run';
import { until } from '../../support/harness.js';
import { Network } from './network.js';
import { firstWord, stopProgram, onHost } from './programs.js';

needs('root', 'tun', 'iproute', 'python');

/**
 * A program that sends ten datagrams to an echo server on the other host. It prints the number of replies and the shortest round-trip time
 * (ms). It ends after ten replies, or after `waitMs`.
 */
const echo = `
const { createSocket } = require('node:dgram');
const [address, waitMs] = process.argv.slice(1);
const socket = createSocket('udp4');
const took = [];
const report = () => { console.log(JSON.stringify([took.length, Math.min(...took)])); process.exit(); };
socket.on('message', (text) => took.push(Number(process.hrtime.bigint() - BigInt(String(text))) / 1e6) === 10 && report());
for (let n = 0; n < 10; n += 1) socket.send(String(process.hrtime.bigint()), 7, address);
setTimeout(report, Number(waitMs));
`;
const listener = `
const { createSocket } = require('node:dgram');
const socket = createSocket('udp4').bind(7, () => process.send({}));
socket.on('message', (text, { address, port }) => socket.send(text, port, address));
process.on('disconnect', () => process.exit());
`;

describe('a test network', () => {
  it('can delay, lose and block packets, separately for each direction', async () => {
    const network = await Network.of(['a', 'b']);
    const far = onHost(network, 'b', [process.execPath, '-e', listener], process.env);
    const measureRoundTrips = (waitMs = 30_000): [number, number] => {
      const [file = '', ...args] = network.on('a', [
        process.execPath,
        '-e',
        echo,
        network.address('b'),
        String(waitMs),
      ]);
      return JSON.parse(execFileSync(file, args, { encoding: 'utf8' })) as [number, number];
    };
    try {
      await firstWord(far, 'the listener');
      expect(measureRoundTrips()[0]).toBe(10);
      await network.between(['a'], ['b'], { delayMs: 25 });
      const [count, quickest] = measureRoundTrips();
      expect(count).toBe(10);
      expect(quickest).toBeGreaterThanOrEqual(50);
      await network.heal();
      await network.oneWay(['b'], ['a'], { lossPercent: 100 });
      expect(measureRoundTrips(400)[0]).toBe(0);
      await until('all replies are lost', async () => (await network.counts()).lost === 10);
      await network.heal();
      await network.oneWay(['b'], ['a'], 'cut');
      expect(measureRoundTrips(400)[0]).toBe(0);
      await until('all replies are blocked', async () => (await network.counts()).cut === 10);
      // Only replies were lost or blocked. All requests have arrived, and the server has replied to them.
      expect(await network.counts()).toEqual({ carried: 60, lost: 10, cut: 10 });
    } finally {
      await stopProgram(far);
      await network.close();
    }
  });
});
