/**
 * Writes the output of a script synchronously. So all output of a part reaches the executor before the part ends, and the output does not
 * accumulate in memory.
 */
import { Writable } from 'node:stream';
import { writeAll } from './channel.mjs';
import { findPlacedItem } from './places.mjs';

class Prints extends Writable {
  constructor(fd) {
    super({ decodeStrings: true });
    this.fd = fd;
  }

  /** Text that waits in a corked stream would go to the log of the item that uncorks it. */
  cork() {}

  _write(chunk, _encoding, done) {
    try {
      const item = findPlacedItem();
      if (item === undefined) writeAll(this.fd, [chunk]);
      else item.print(this.fd, chunk);
    } catch {
      // The output is lost: the script has closed the descriptor, or the process that reads the output has exited.
    }
    done();
  }

  /**
   * Does nothing, so that the standard stream stays open. Otherwise it would close when the script pipes another stream into it and that
   * stream ends.
   */
  _destroy(_fault, done) {
    done();
  }
}

export function replacePrints() {
  for (const [name, fd] of Object.entries({ stdout: 1, stderr: 2 }))
    Object.defineProperty(process, name, {
      value: new Prints(fd),
      configurable: true,
      enumerable: true,
      writable: true,
    });
}
