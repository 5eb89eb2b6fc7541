/*
 * Node.js sets O_NONBLOCK on a standard stream that is a pipe or a socket. All processes that have inherited the stream share this flag, so
 * their reads and writes would fail with EAGAIN.
 */
import { constants, openSync, readFileSync, readlinkSync, write } from 'node:fs';
import { Socket } from 'node:net';
import { Readable, Writable } from 'node:stream';
import { tryOr } from '@das/kernel';
import { SystemClock, yieldTurn } from '@das/platform/basics';
import { statStream } from './stat-stream.js';

/** The default capacity of a pipe. */
const chunkBytes = 65_536;
/** Pause before the next write to a full descriptor that another process has made non-blocking (ms). */
const retryMs = 5;

/**
 * Replaces those standard streams of `process` whose flags Node.js would change. Must be called before their first use. Separate streams
 * would not suffice, because Node.js opens its own ones in each `pipe()`, and whenever it closes a socket.
 */
export function protectStandardStreams(): void {
  const outputs = new Map<string, Writable>();
  for (const [descriptor, name] of ['stdin', 'stdout', 'stderr'].entries()) {
    if (!isBlockingPipeOrSocket(descriptor)) continue;
    let stream: Readable | Writable | undefined;
    const get = () => (stream ??= descriptor === 0 ? openInput() : openOutput(descriptor, outputs));
    Object.defineProperty(process, name, { configurable: true, enumerable: true, get });
  }
}

/** Returns the flags of open(2) that a descriptor has. Returns undefined if it is closed, or if there is no /proc. */
export function readDescriptorFlags(descriptor: number): number | undefined {
  const info = tryOr(() => readFileSync(`/proc/self/fdinfo/${descriptor}`, 'utf8'), '');
  const flags = /^flags:\s*(\d+)/m.exec(info)?.[1];
  return flags === undefined ? undefined : parseInt(flags, 8);
}

function isBlockingPipeOrSocket(descriptor: number): boolean {
  const flags = readDescriptorFlags(descriptor);
  if (flags === undefined || (flags & constants.O_NONBLOCK) !== 0) return false;
  const stats = statStream(descriptor);
  return stats.isFIFO() || stats.isSocket();
}

const readTarget = (descriptor: number): string => readlinkSync(`/proc/self/fd/${descriptor}`);

/** Opens a pipe again, with flags of its own. Returns undefined for a socket, and for the pipe of another user. */
const reopen = (descriptor: number, access: number): number | undefined =>
  tryOr(() => openSync(`/proc/self/fd/${descriptor}`, access | constants.O_NONBLOCK), undefined);

/** After `2>&1`, both descriptors get one stream, which keeps the order of their writes. */
function openOutput(descriptor: number, opened: Map<string, Writable>): Writable {
  return opened.getOrInsertComputed(readTarget(descriptor), () => createOutput(descriptor));
}

function createOutput(descriptor: number): Writable {
  const fd = reopen(descriptor, constants.O_WRONLY);
  if (fd !== undefined) return new Socket({ fd, readable: false, writable: true });
  return new Writable({
    writev: (chunks, done) =>
      writeInThread(descriptor, Buffer.concat(chunks.map(({ chunk }) => chunk as Buffer)), done),
  });
}

/** A slow reader must not block the event loop, which serves the files of the job. */
function writeInThread(descriptor: number, bytes: Buffer, done: (error: Error | null) => void): void {
  write(descriptor, bytes, (error, written) => {
    if (error?.code === 'EAGAIN') new SystemClock().callAfter(retryMs, () => writeInThread(descriptor, bytes, done));
    else if (error !== null || written === bytes.length) done(error);
    else writeInThread(descriptor, bytes.subarray(written), done);
  });
}

/** A thread cannot read the input, because Node.js would wait for that thread at its exit. */
function openInput(): Readable {
  let source: Socket | undefined;
  // As with the stream of Node.js, a paused input does not keep the process alive.
  const updateReference = () =>
    input.isPaused() && input.listenerCount('readable') === 0 ? source?.unref() : source?.ref();
  const input: Readable = new Readable({
    read: () => {
      source ??= connectInput(input);
      source.resume();
      updateReference();
    },
    destroy: (error, done) => {
      source?.destroy();
      done(error);
    },
  });
  return input.on('pause', updateReference).on('resume', updateReference);
}

/** Returns a socket that passes one chunk to `input` after each `resume`. A second read without a poll could block. */
function connectInput(input: Readable): Socket {
  // A named pipe never reports its end to a reader that has opened it after its last writer has left.
  const own = readTarget(0).startsWith('pipe:') ? reopen(0, constants.O_RDONLY) : undefined;
  const buffer = Buffer.allocUnsafe(chunkBytes);
  const callback = (size: number): boolean => {
    const chunk = Buffer.from(buffer.subarray(0, size));
    void yieldTurn().then(() => input.push(chunk));
    return false;
  };
  const options = { fd: own ?? 0, readable: true, writable: false, onread: { buffer, callback } };
  const socket = new Socket(options) as Socket & { readonly _handle: { setBlocking(isBlocking: boolean): void } };
  // Node.js has no public way to clear the flag that it has just set.
  if (own === undefined) socket['_handle'].setBlocking(true);
  socket.on('end', () => void yieldTurn().then(() => input.push(null)));
  return socket.on('error', (error) => input.destroy(error));
}
