import { type FilePoll, type FileReply, type RelayedRequest, fileRelayLimits } from '@das/contracts';
import type { Cancel, Clock } from '@das/kernel';
import pLimit from 'p-limit';

/** Time for which the next poll waits for a reply that it can carry (ms). So a quick request costs one round trip, and not two. */
const gatherMs = 5;
/** Pause after a poll has failed on all nodes (ms). */
const retryMs = 1_000;
/** A poll is given up after this time (ms), because its node can lose its power in the middle of the response. */
const pollMsMax = 60_000;
/** The poll that waits for requests carries only this much, so that a slow upload cannot delay it (bytes). */
const smallBytes = 64 * 1024;
const uploadBytes = fileRelayLimits.pollBytesMax / 2;
const uploadsMax = 2;
/** Maximum number of requests that are being answered, or whose replies are in memory. */
const answersMax = 32;

/** The relay and the file service, as the loop uses them. */
export interface PollPorts {
  readonly clock: Clock;
  poll(body: FilePoll, signal: AbortSignal): Promise<readonly RelayedRequest[]>;
  /** Never rejects. */
  answer(request: RelayedRequest): Promise<FileReply>;
  /** Returns whether an error of `poll` stops the loop. */
  isFinal(error: unknown): boolean;
}

interface Answer {
  readonly id: string;
  readonly reply: FileReply;
  readonly bytes: number;
  readonly release: () => void;
}

/** Polls for the requests of nodes, and answers them concurrently. One poll always waits at the relay; others only carry replies. */
export class PollLoop {
  readonly #answering = new Map<string, Promise<void>>();
  readonly #ready: Answer[] = [];
  readonly #uploads = new Set<readonly Answer[]>();
  readonly #polls = new Set<AbortController>();
  readonly #room = pLimit(answersMax);
  #isWaiting = false;
  #isFirst = true;
  #isStopped = false;
  #cancelPause: Cancel | undefined;
  #fail: (error: unknown) => void = () => undefined;

  constructor(private readonly ports: PollPorts) {}

  /** Runs until `signal` aborts, and then waits for the answers that have begun. @throws the final error of a poll. */
  async run(signal: AbortSignal): Promise<void> {
    if (signal.aborted) return;
    try {
      await new Promise((resolve, reject) => {
        this.#fail = reject;
        signal.addEventListener('abort', resolve, { once: true });
        this.#advance();
      });
    } finally {
      this.#isStopped = true;
      this.#cancelPause?.();
      for (const poll of this.#polls) poll.abort();
      for (const { release } of this.#ready.splice(0)) release();
      await Promise.all(this.#answering.values());
    }
  }

  #advance(): void {
    if (this.#isStopped) return;
    this.#cancelPause?.();
    if (!this.#isWaiting) void this.#wait(this.#takeAnswers(smallBytes));
    while (this.#ready.length > 0 && this.#uploads.size < uploadsMax)
      void this.#upload(this.#takeAnswers(Math.max(uploadBytes, this.#ready[0]?.bytes ?? 0)));
  }

  #takeAnswers(bytesMax: number): Answer[] {
    let bytes = 0;
    const beyond = this.#ready.findIndex((answer) => (bytes += answer.bytes) > bytesMax);
    return this.#ready.splice(0, beyond < 0 ? Infinity : beyond);
  }

  async #wait(answers: readonly Answer[]): Promise<void> {
    this.#isWaiting = true;
    for (const { release } of answers) release();
    const requests = await this.#send(answers, true);
    this.#isWaiting = false;
    this.#continue(requests);
  }

  async #upload(answers: readonly Answer[]): Promise<void> {
    this.#uploads.add(answers);
    const requests = await this.#send(answers, false);
    this.#uploads.delete(answers);
    for (const { release } of answers) release();
    this.#continue(requests);
  }

  /** Returns undefined if the poll has failed. Its replies are then lost, and the next poll makes the nodes repeat their requests. */
  async #send(answers: readonly Answer[], waits: boolean): Promise<readonly RelayedRequest[] | undefined> {
    const unsent = [...this.#ready, ...[...this.#uploads].flat()].map(({ id }) => id);
    const working = [...unsent, ...this.#answering.keys()].slice(0, fileRelayLimits.requestsPerJobMax);
    const body = { replies: answers.map(({ id, reply }) => ({ id, reply })), working, waits, isFirst: this.#isFirst };
    const poll = new AbortController();
    const cancel = this.ports.clock.callAfter(pollMsMax, () => poll.abort());
    this.#isFirst = false;
    this.#polls.add(poll);
    try {
      return await this.ports.poll(body, poll.signal);
    } catch (error) {
      if (!poll.signal.aborted && this.ports.isFinal(error)) this.#fail(error);
      this.#isFirst = true;
      return undefined;
    } finally {
      cancel();
      this.#polls.delete(poll);
    }
  }

  #continue(requests: readonly RelayedRequest[] | undefined): void {
    if (this.#isStopped) return;
    for (const request of requests ?? [])
      if (!this.#answering.has(request.id)) this.#answering.set(request.id, this.#answer(request));
    if (requests?.length === 0) return this.#advance();
    this.#cancelPause?.();
    this.#cancelPause = this.ports.clock.callAfter(requests === undefined ? retryMs : gatherMs, () => this.#advance());
  }

  async #answer(request: RelayedRequest): Promise<void> {
    // The place stays occupied after this function, until the reply is sent.
    const release = await new Promise<() => void>((enter) => void this.#room(() => new Promise<void>(enter)));
    const reply = this.#isStopped ? undefined : await this.ports.answer(request);
    this.#answering.delete(request.id);
    if (reply === undefined || this.#isStopped) return release();
    this.#ready.push({ id: request.id, reply, bytes: estimateBytes(reply), release });
    this.#advance();
  }
}

const measureJson = (value: object): number => Buffer.byteLength(JSON.stringify(value));

/** Serializing the content of files only to measure it would take 5 ms for each MiB. */
const estimateBytes = (reply: FileReply): number =>
  reply.answer === 'read'
    ? reply.blocks.reduce((sum, { content = '', ...rest }) => sum + content.length + measureJson(rest), 0)
    : measureJson(reply);
