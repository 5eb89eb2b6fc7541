import { type ChildProcess, fork } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { createTestFolder } from '@das/testing/folder';
import { FakeClock } from '@das/testing';
import { frozenAfterMs, watchChild } from './child-watch.js';

/** A child that replies to pings until it is frozen. */
class FakeChild extends EventEmitter {
  readonly connected = true;
  readonly exitCode = null;
  readonly signalCode = null;
  isFrozen = false;

  send(message: { kind: string }): void {
    if (!this.isFrozen && message.kind === 'ping') this.emit('message', { kind: 'pong' });
  }
}

describe('watchChild', () => {
  const watch = () => {
    const child = new FakeChild();
    const clock = new FakeClock();
    let frozen = 0;
    const stop = watchChild(child as unknown as ChildProcess, clock, () => (frozen += 1));
    return { child, clock, stop, frozen: () => frozen };
  };

  it('reports a child once if it has not replied for 30 s', () => {
    const { child, clock, frozen } = watch();
    clock.advance(10 * frozenAfterMs);
    child.isFrozen = true;
    clock.advance(frozenAfterMs - 1);
    expect(frozenAfterMs).toBe(30_000);
    expect(frozen()).toBe(0);
    clock.advance(10 * frozenAfterMs);
    expect(frozen()).toBe(1);
    expect(clock.pending).toBe(0);
    expect(child.listenerCount('message')).toBe(0);
  });

  it('does not report a child that paused for less', () => {
    const { child, clock, frozen } = watch();
    for (let pauses = 0; pauses < 5; pauses += 1) {
      child.isFrozen = true;
      clock.advance(frozenAfterMs - 5_000);
      child.isFrozen = false;
      clock.advance(5_000);
    }
    expect(frozen()).toBe(0);
  });

  it('stops when the child exits', () => {
    const { child, clock } = watch();
    child.emit('exit');
    expect(clock.pending).toBe(0);
  });
});

describe('replyToPings', () => {
  it('replies from the event loop of a real child', async () => {
    const folder = createTestFolder();
    const program = join(folder, 'child.mjs');
    const built = pathToFileURL(join(__dirname, '..', '..', 'dist', 'service', 'child-watch.js')).href;
    writeFileSync(program, `import { replyToPings } from '${built}';\nreplyToPings();\n`);
    const child = fork(program);
    try {
      child.send({ kind: 'ping' });
      expect(await once(child, 'message')).toEqual([{ kind: 'pong' }, undefined]);
    } finally {
      child.kill();
      await once(child, 'exit');
    }
  });
});
