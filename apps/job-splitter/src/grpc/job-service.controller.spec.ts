import { Writable } from 'node:stream';
import { EMPTY } from 'rxjs';
import type { CommandOutputService } from '../jobs/streams/command-output.service.js';
import { JobServiceController } from './job-service.controller.js';

const pageBytes = 1024 * 1024;
const pages = 32;

/** Streams 32 MiB to `onMessage`, which must call `done` to receive the next message. `count.read` is the output read from the store. */
function stream(onMessage: (message: { offset: number; data: Uint8Array }, done: () => void) => void) {
  const count = { read: 0 };
  const output: Pick<CommandOutputService, 'readJob' | 'read'> = {
    readJob: () => Promise.resolve({} as never),
    async *read(_record, _query, _follow, gone) {
      while (count.read < pages * pageBytes && !gone()) {
        count.read += pageBytes;
        yield await Promise.resolve([{ stream: 'stdout', data: new Uint8Array(pageBytes) }] as const);
      }
    },
  };
  // A call of grpc-js is such a stream.
  const call = new Writable({ objectMode: true, write: (message, _, done) => onMessage(message as never, done) });
  const unused = undefined as never;
  const controller = new JobServiceController(output as CommandOutputService, unused, unused, unused);
  return { count, call, ended: controller.stream({ id: 'last', offset: 0 }, undefined, call) };
}

describe('the call Stream', () => {
  it('buffers at most two pages for a slow reader', async () => {
    let received = 0;
    let bufferedMax = 0;
    const { count, call, ended } = stream(({ offset, data }, done) => {
      expect(offset).toBe(received);
      bufferedMax = Math.max(bufferedMax, count.read - received);
      received += data.length;
      setImmediate(done);
    });
    expect(await ended).toBe(EMPTY);
    await new Promise((resolve) => call.end(resolve));
    expect(received).toBe(pages * pageBytes);
    expect(bufferedMax).toBeLessThanOrEqual(2 * pageBytes);
  });

  it('stops reading when a stalled reader disconnects', async () => {
    const { count, call, ended } = stream(() => setImmediate(() => call.destroy()));
    await ended;
    expect(count.read).toBe(pageBytes);
  });
});
