// A separate loopback network in which the kernel can drop packets. The network has no name, so the kernel deletes it when the last process
// in it exits. One process keeps the network open, and exits together with the test.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { findProgram } from '@das/platform/basics';
import { LineProcess } from './line-process.mjs';

const run = promisify(execFile);

export class OwnNetwork {
  /** Creates a network without packet loss. Requires root. @throws Error with the output of the program that failed. */
  static async open() {
    const holder = new LineProcess(
      'network',
      [findProgram('unshare'), '--net', '--', 'sh', '-c', `${findProgram('ip')} link set lo up && echo up && exec cat`],
      (text) => ({ text }),
    );
    try {
      await holder.until('is up', ({ text }) => text === 'up');
      return new OwnNetwork(holder);
    } catch (error) {
      await holder.kill();
      throw error;
    }
  }

  constructor(holder) {
    this.holder = holder;
  }

  /**
   * Returns the command line that runs a program in this network. `nsenter` replaces itself by the program, so the program receives the
   * signals that are sent to the started process.
   */
  inside(command) {
    return [findProgram('nsenter'), `--net=/proc/${this.holder.child.pid}/ns/net`, '--', ...command];
  }

  /** Drops a random share of all incoming packets (percent). This affects UDP and TCP. */
  lose(percent) {
    return this.#rule(`numgen random mod 1000 < ${Math.round(percent * 10)} counter drop`);
  }

  /** Returns the number of packets that were lost so far. */
  async lost() {
    const { stdout } = await this.#nft('list chain inet faults in');
    return [...stdout.matchAll(/counter packets (\d+)/g)].reduce((sum, [, packets]) => sum + Number(packets), 0);
  }

  /** Drops all UDP packets from and to an address. TCP connections still work. */
  async dropDatagrams(address) {
    await this.#rule(`ip saddr ${address} meta l4proto udp drop`);
    await this.#rule(`ip daddr ${address} meta l4proto udp drop`);
  }

  async close() {
    await this.holder.kill();
  }

  async #rule(rule) {
    await this.#nft('add table inet faults');
    await this.#nft('add chain inet faults in { type filter hook input priority 0 ; }');
    await this.#nft(`add rule inet faults in ${rule}`);
  }

  #nft(words) {
    const [file, ...args] = this.inside([findProgram('nft'), words]);
    return run(file, args);
  }
}
