import { type ClusterClient, NoClusterError } from '@das/api-client';
import { Fault, api } from '@das/contracts';
import { type Clock, getErrorMessage } from '@das/kernel';
import { unlessAborted } from '@das/platform/basics';
import { ExitError, exitCodes } from '../errors.js';

/**
 * Maximum time to wait for the job ID after Ctrl-C (ms). Without the ID, the job cannot be cancelled. Normally, the cluster returns the ID
 * in less time.
 */
const jobIdTimeoutMs = 10_000;
/** Number of failed cancellations after which the next interrupt terminates the command. */
const cancelTriesMax = 3;

interface Context {
  readonly client: Pick<ClusterClient, 'call'>;
  readonly clock: Clock;
  readonly say: (line: string) => void;
}

/**
 * Handles Ctrl-C in `das run`. The first Ctrl-C cancels the job, or aborts an incomplete upload. The second one ends the running items at once,
 * and the third one the command. The running items get 2 s in between, or all the time that they need.
 */
export class RunInterrupt {
  readonly #leaving = new AbortController();
  readonly #pressed = new AbortController();
  #cancelling = false;
  #isUrgent = false;
  #isPatient = false;
  #tries = 0;
  #sent = false;
  #job: string | undefined;
  #stopWaiting: () => void = () => undefined;

  constructor(private readonly context: Context) {}

  /** Aborts when the command must end without waiting for the cluster. */
  get signal(): AbortSignal {
    return this.#leaving.signal;
  }
  /** Aborts with the first Ctrl-C. */
  get pressed(): AbortSignal {
    return this.#pressed.signal;
  }
  /** Whether the user requested the cancellation of the job. */
  get cancelled(): boolean {
    return this.#cancelling;
  }

  /** Resolves or rejects like `work`. @throws ExitError as soon as an interrupt terminates the command, even if `work` has not ended. */
  waitFor<T>(work: Promise<T>): Promise<T> {
    return unlessAborted(this.signal, work, () => this.signal.reason as ExitError);
  }

  /** Called before the last bytes of the submission are sent. After this call, the cluster may create a job. */
  onSent(): void {
    this.#sent = true;
  }

  /** Called when the cluster rejected the submission and created no job. */
  onRejected(): void {
    this.#sent = false;
  }

  /** Called when the cluster accepted the job. Cancels the job if the user has already pressed Ctrl-C. */
  onAccepted(job: string): void {
    this.#job = job;
    this.#stopWaiting();
    if (this.#cancelling) this.#cancel(job);
  }

  /** Cancels the job, and gives its running items 2 s. A repeated call changes nothing, because a closing terminal sends two signals. */
  terminate(): void {
    if (!this.#cancelling) return this.press();
    const job = this.#isPatient && !this.#isUrgent ? this.#job : undefined;
    this.#isPatient = false;
    if (job !== undefined) this.#cancel(job);
  }

  /** Ends only the command, because its job continues without a terminal. `resume` is the command that waits for the job again. */
  hangUp(resume: string): void {
    if (this.#cancelling) return this.#leave(this.#describeJob());
    if (this.#job === undefined && !this.#sent) return this.press();
    const message =
      this.#job === undefined ? this.#describeJob() : `job ${this.#job} continues; to wait for it: ${resume}`;
    this.#leave(message, exitCodes.hungUp);
  }

  /** Returns the error with which the command ends. If an outage has prevented a cancellation, tells the user and stops its request. */
  explain(thrown: unknown): unknown {
    if (!this.pressed.aborted || this.#job === undefined || !(thrown instanceof NoClusterError)) return thrown;
    this.#leave(
      `no node responds, so the job may continue; cancel it later with \`das cancel ${this.#job}\`, or get its output with \`das results ${this.#job}\``,
    );
    return this.signal.reason;
  }

  /** With `isPatient`, the first call lets the running items end normally. */
  press(isPatient = false): void {
    this.#pressed.abort();
    if (this.#cancelling && this.#job !== undefined && !this.#isUrgent) return this.#hurry(this.#job);
    if (this.#cancelling || this.#tries >= cancelTriesMax) return this.#leave(this.#describeJob());
    this.#cancelling = true;
    this.#isPatient = isPatient;
    if (this.#job !== undefined) return this.#cancel(this.#job);
    if (!this.#sent) return this.#leave('cancelled before the job was submitted');
    this.context.say('waiting for the job ID to cancel the job … (press Ctrl-C again to exit immediately)');
    this.#stopWaiting = this.context.clock.callAfter(jobIdTimeoutMs, () => this.#leave(this.#describeJob()));
  }

  /** Called when the command has ended. */
  close(): void {
    this.#stopWaiting();
  }

  #cancel(job: string): void {
    const { client, say } = this.context;
    this.#tries++;
    const soon = this.#isPatient || undefined;
    say(
      soon
        ? `cancelling job ${job}: no further item starts; waiting for the running ones … (press Ctrl-C again to end them)`
        : `cancelling job ${job} … (press Ctrl-C again to end its running items at once)`,
    );
    client.call(api.cancelJob, { job, soon }, { signal: this.signal }).catch((thrown: unknown) => {
      // The last items can end before the cancellation reaches their nodes.
      if (this.signal.aborted || (thrown instanceof Fault && thrown.code === 'JOB_ENDED')) return;
      this.#cancelling = false;
      const next = this.#tries < cancelTriesMax ? 'retry' : 'exit';
      say(`job ${job} could not be cancelled: ${getErrorMessage(thrown)} (press Ctrl-C to ${next})`);
    });
  }

  /** An error needs no message, because the first request reports it. */
  #hurry(job: string): void {
    this.#isUrgent = true;
    this.context.say('ending the running items … (press Ctrl-C again to exit immediately)');
    this.context.client.call(api.cancelJob, { job, now: true }, { signal: this.signal }).catch(() => undefined);
  }

  #describeJob(): string {
    if (this.#job === undefined) return 'no response to the submission; the job may be running, check with `das jobs`';
    return `exited without waiting for the cancellation; check the job with \`das job ${this.#job}\``;
  }

  #leave(message: string, exitCode: number = exitCodes.cancelled): void {
    if (this.signal.aborted) return;
    this.#stopWaiting();
    this.context.say(message);
    this.#leaving.abort(new ExitError(exitCode));
  }
}
