/**
 * Exchanges frames with the executor over file descriptor 3: [u32 length, little endian][one byte: type][payload]. The size of a frame is
 * limited in both directions.
 */
import { readSync, writevSync } from 'node:fs';
import { Socket } from 'node:net';

const fd = 3;
/** Maximum size of a frame (bytes). A frame can contain a result of 16 MiB and a header. */
const frameBytesMax = 17 * 1024 * 1024;
const headBytes = 5;
/** Size of one synchronous read (bytes). A socket usually buffers less. */
const readBytes = 256 * 1024;
const never = new Int32Array(new SharedArrayBuffer(4));
/** Pause before another try to write while the socket is full (ms). */
const restMs = 1;

/** The letter of each type of message. libs/runtime/workers/src/protocol defines the payloads. */
export const messages = {
  // From the executor.
  inspect: 'I',
  load: 'L',
  helper: 'T',
  begin: 'B',
  page: 'D',
  inputEnded: 'E',
  blockStored: 'A',
  reply: 'V',
  place: 'P',
  cancel: 'G',
  // To the executor.
  ready: 'R',
  inspected: 'I',
  loaded: 'L',
  helperRequest: 'T',
  results: 'O',
  pairs: 'Q',
  stepLines: 'W',
  block: 'K',
  itemFailed: 'F',
  call: 'C',
  objectBytes: 'U',
  ended: 'X',
  ending: 'N',
  ofItem: 'M',
  printed: 'G',
  bound: 'J',
};

/** The executor has closed the connection, so the worker has no more work. */
export class Closed extends Error {}

/**
 * Blocks this thread for a moment, because the socket or pipe is full. The script must wait until the kernel has accepted its output, so
 * that the output does not accumulate in memory.
 */
export const rest = () => void Atomics.wait(never, 0, 0, restMs);

/** Writes all chunks. Waits if the other end reads slowly. @throws the system error. */
export function writeAll(to, chunks) {
  while (chunks.length > 0) {
    let sent = tryWrite(to, chunks);
    while (chunks.length > 0 && sent >= chunks[0].length) sent -= chunks.shift().length;
    if (sent > 0) chunks[0] = chunks[0].subarray(sent);
  }
}

function tryWrite(to, chunks) {
  try {
    return writevSync(to, chunks);
  } catch (fault) {
    if (fault.code !== 'EAGAIN') throw fault;
    rest();
    return 0;
  }
}

/** Returns the next bytes from the executor. Blocks this thread until there are some. @throws Closed. */
function readBlocking() {
  const chunk = Buffer.allocUnsafe(readBytes);
  for (;;) {
    try {
      const size = readSync(fd, chunk);
      if (size > 0) return chunk.subarray(0, size);
    } catch (fault) {
      if (fault.code === 'EAGAIN' || fault.code === 'EINTR') {
        rest();
        continue;
      }
    }
    throw new Closed();
  }
}

/** Returns whether an item may still start with this permit. */
export const isValid = ({ untilMs }) => Date.now() <= untilMs;

const readKind = (frame) => String.fromCharCode(frame[4]);

export const u32 = (number) => {
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeUInt32LE(number, 0);
  return bytes;
};

function createHead(kind, chunks) {
  const head = Buffer.allocUnsafe(headBytes);
  head.writeUInt32LE(
    chunks.reduce((sum, chunk) => sum + chunk.length, 0),
    0,
  );
  head.writeUInt8(kind.charCodeAt(0), 4);
  return head;
}

export const createFrame = (kind, ...chunks) => Buffer.concat([createHead(kind, chunks), ...chunks]);

/** Wraps a frame that belongs to an item in a place. */
export function createItemFrame(id, frame) {
  const number = Buffer.allocUnsafe(8);
  number.writeBigUInt64LE(BigInt(id));
  return createFrame(messages.ofItem, number, frame);
}

/**
 * The connection to the executor. Reads through the event loop, so that the script's asynchronous work continues. Reads from the socket
 * only while a caller waits for a frame.
 */
export class Channel {
  #socket = new Socket({ fd, readable: true, writable: false });
  #chunks = [];
  #bytes = 0;
  /**
   * Frames that arrived while the worker waited for a reply. They are kept for {@link read}. There are few of them, because they contain
   * only items of the running part.
   */
  #ahead = [];
  #asked = 0;
  #answers = new Map();
  #pumping;
  #ended = false;

  constructor() {
    this.#socket.on('error', () => (this.#ended = true));
    this.#socket.on('end', () => (this.#ended = true));
  }

  /** Returns the next frame: {kind, payload}. @throws Closed if the executor has closed the connection. */
  async read() {
    while (this.#ahead.length === 0) await this.#pump();
    return this.#ahead.shift();
  }

  /** Sends a request and does not wait for the reply, which is ignored. Returns the number of the request. */
  tell(question, send = this.send.bind(this)) {
    this.#asked += 1;
    send(messages.call, Buffer.from(JSON.stringify({ id: this.#asked, ...question })));
    return this.#asked;
  }

  /** Sends a request. Returns the promise `answered`, which resolves with the reply, and the function `drop`, which stops the wait. */
  ask(question, send) {
    const id = this.tell(question, send);
    let answer;
    const answered = (async () => {
      this.#answers.set(id, (told) => (answer = told));
      while (answer === undefined && this.#answers.has(id)) await this.#pump();
      return answer;
    })();
    return { answered, drop: () => this.#answers.delete(id) };
  }

  /** Returns the methods through which an item in a place sends its frames and requests. */
  forItem(id) {
    const send = (kind, ...chunks) => this.sendFrames([createItemFrame(id, createFrame(kind, ...chunks))]);
    return { send, tell: (question) => this.tell(question, send), ask: (question) => this.ask(question, send) };
  }

  /** Calls `start` as soon as the rate of the job lets the next item start. Resolves with its result. */
  async startWhenPermitted(start) {
    while (!isValid(await this.ask({ op: 'start' }).answered));
    return start();
  }

  /**
   * Requests a helper library from the executor and returns its text. It blocks, because `require` cannot wait for the event loop.
   * @throws Closed.
   */
  fetchSync(tool) {
    this.sendJson(messages.helperRequest, { tool });
    const others = [];
    for (;;) {
      const frame = this.#takeFrame();
      if (frame === undefined) this.#add(this.#socket.read() ?? readBlocking());
      else if (readKind(frame) !== messages.helper) others.push(frame);
      else {
        this.#putBack(others);
        return frame.toString('utf8', headBytes);
      }
    }
  }

  /** Returns frames to the start of the input, and wakes a caller that waits for input. */
  #putBack(frames) {
    this.#chunks = [...frames, ...this.#chunks];
    for (const frame of frames) this.#bytes += frame.length;
    this.#socket.emit('readable');
  }

  /** Reads one more frame. A reply is passed to the caller that waits for it. Any other frame is kept for `read`. */
  #pump() {
    return (this.#pumping ??= this.#next()
      .then(({ kind, payload }) => {
        if (kind !== messages.reply) return void this.#ahead.push({ kind, payload });
        const { id, ...told } = JSON.parse(payload);
        // The reply is dropped if its caller has stopped waiting.
        this.#answers.get(id)?.(told);
        this.#answers.delete(id);
      })
      .finally(() => (this.#pumping = undefined)));
  }

  async #next() {
    for (;;) {
      const frame = this.#takeFrame();
      if (frame !== undefined) return { kind: readKind(frame), payload: frame.subarray(headBytes) };
      const chunk = this.#socket.read();
      if (chunk !== null) this.#add(chunk);
      else if (this.#ended) throw new Closed();
      else await this.#waitForInput();
    }
  }

  /** Returns the next frame with its head, or undefined if it has not arrived completely. */
  #takeFrame() {
    if (this.#bytes < headBytes) return undefined;
    const length = this.#peek(headBytes).readUInt32LE(0);
    if (length > frameBytesMax) throw new Closed();
    return this.#bytes < headBytes + length ? undefined : this.#take(headBytes + length);
  }

  #add(chunk) {
    this.#chunks.push(chunk);
    this.#bytes += chunk.length;
  }

  #waitForInput() {
    return new Promise((resolve) => {
      const done = () => {
        for (const event of ['readable', 'end', 'close']) this.#socket.off(event, done);
        resolve(undefined);
      };
      for (const event of ['readable', 'end', 'close']) this.#socket.on(event, done);
    });
  }

  #peek(length) {
    if (this.#chunks[0].length < length) this.#chunks = [Buffer.concat(this.#chunks)];
    return this.#chunks[0];
  }

  #take(length) {
    const first = this.#peek(length);
    if (first.length === length) this.#chunks.shift();
    else this.#chunks[0] = first.subarray(length);
    this.#bytes -= length;
    return first.subarray(0, length);
  }

  send(kind, ...chunks) {
    this.sendFrames([createHead(kind, chunks), ...chunks]);
  }

  /** Sends bytes that consist of whole frames. Empties the array. */
  sendFrames(chunks) {
    try {
      writeAll(fd, chunks);
    } catch {
      throw new Closed();
    }
  }

  sendJson(kind, value) {
    this.send(kind, Buffer.from(JSON.stringify(value)));
  }

  /** Sends a frame whose payload has three fields: the length of a JSON header, the header, and raw bytes. */
  sendRaw(kind, head, ...chunks) {
    const text = Buffer.from(JSON.stringify(head));
    this.send(kind, u32(text.length), text, ...chunks);
  }
}
