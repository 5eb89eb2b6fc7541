// Starts a member of a gossip cluster in its own process, and sends commands to it. The member uses either `libs/cluster/memberlist` or HashiCorp's
// memberlist. Both programs have the same commands.
import { randomInt } from 'node:crypto';
import { join } from 'node:path';
import { LineProcess } from './line-process.mjs';

/** Returns the command line of a member with `libs/cluster/memberlist`. `repository`: the root folder of the repository. */
export const ourPeer = (repository) => [process.execPath, join(repository, 'e2e/src/interop/our-peer.mjs')];

/**
 * Returns a function that returns a new loopback address with each call. All addresses are in the same random network, so that clusters
 * that run at the same time do not connect.
 */
export function loopbackNetwork() {
  const prefix = `127.${randomInt(1, 255)}.${randomInt(0, 255)}`;
  let next = 1;
  return () => `${prefix}.${next++}`;
}

export class Peer extends LineProcess {
  #nextId = 1;

  /** Starts a member and resolves when it listens. `program`: its command line. */
  static async start(program, options) {
    const peer = new Peer(options.name, [...program, JSON.stringify(options)], parse);
    try {
      const ready = await peer.until('listens', ({ event }) => event === 'ready');
      peer.address = ready.address;
      return peer;
    } catch (error) {
      await peer.kill();
      throw error;
    }
  }

  /** Sends a command to the member and resolves with the result. Rejects with the error message of the member. */
  async ask(name, fields = {}) {
    const id = this.#nextId++;
    const from = this.mark;
    this.child.stdin.write(`${JSON.stringify({ id, do: name, ...fields })}\n`);
    const answer = await this.until(name, (event) => event.event === 'answer' && event.id === id, { from });
    if (answer.error !== undefined) throw new Error(answer.error);
    return answer.value;
  }

  /** Waits until this member reports an event about another member. */
  saw(event, node, options) {
    return this.until(`${event} of ${node}`, (found) => found.event === event && found.node === node, options);
  }

  /** Waits for a matching line in the log of the peer. */
  logged(pattern, options) {
    return this.until(String(pattern), (found) => found.event === 'log' && pattern.test(found.text), options);
  }

  /** Returns the events of these kinds since the mark `from`. */
  told(kinds, from = 0) {
    return this.events.slice(from).filter(({ event }) => kinds.includes(event));
  }
}

/** Parses a line of output. A line that is not JSON belongs to the error message of a crash. */
function parse(line) {
  try {
    return JSON.parse(line);
  } catch {
    return { event: 'log', text: line };
  }
}
