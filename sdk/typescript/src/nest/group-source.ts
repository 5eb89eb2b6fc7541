import { hasCode } from '@das/api-client';
import {
  type GroupFilter,
  type ReplyOf,
  api,
  consumerGroupLimits,
  describeGroupFilter,
  isSameFilter,
} from '@das/contracts';
import { GroupJobs } from './group-jobs.js';
import { GroupLease } from './group-lease.js';
import { type JobEndedEvent, type JobEndedSource, describeHandler } from './job-ended-listener.js';
import type { SourceContext } from './stream-source.js';

type Grant = NonNullable<ReplyOf<typeof api.acquireGroupLease>['lease']>;

/** The jobs of a consumer group (ADR 33). It yields jobs only while this replica has the lease. */
export class GroupSource implements JobEndedSource {
  readonly #subject: string;
  readonly #filter: GroupFilter;

  constructor(
    private readonly context: SourceContext,
    private readonly group: string,
  ) {
    this.#subject = describeHandler(context.handler);
    this.#filter = context.handler.filter;
  }

  async open(): Promise<void> {
    const { log } = this.context;
    const { isNew, filter } = await this.#create('now');
    if (isNew) log.log(`${this.#subject} has created its group, which begins with the jobs that end from now on`);
    if (isSameFilter(filter, this.#filter)) return;
    throw new Error(
      `its group handles ${describeGroupFilter(filter)}, and cannot change to ${describeGroupFilter(this.#filter)}, ` +
        'because old and new replicas would skip the jobs of each other. Give the handler a new group. ' +
        'If jobs that only the old filter matches can still end, keep a handler with the old group and filter until they have.',
    );
  }

  async *read(): AsyncGenerator<JobEndedEvent, void> {
    for (;;) {
      this.context.signal.throwIfAborted();
      const lease = new GroupLease(this.context, this.group);
      try {
        yield* this.#readWithLease(lease);
      } catch (thrown) {
        if (hasCode(thrown, 'CURSOR_EXPIRED')) lease.lose(thrown);
        if (!lease.signal.aborted) throw thrown;
      } finally {
        await lease.release();
      }
    }
  }

  async *#readWithLease(lease: GroupLease): AsyncGenerator<JobEndedEvent, void> {
    const grant = await this.#acquire(lease);
    this.#report(grant);
    lease.hold(grant.cursor);
    yield* new GroupJobs(this.context.connection, lease).read(grant.cursor);
  }

  async #acquire({ token, signal }: GroupLease): Promise<Grant> {
    const { connection } = this.context;
    const request = { group: this.group, token, filter: this.#filter, waitMs: consumerGroupLimits.leaseMs };
    for (;;) {
      void connection.discover();
      const reply = await connection
        .run(signal, (stop) => connection.call(api.acquireGroupLease, request, { signal: stop.signal }))
        .catch((thrown: unknown) => this.#createAgain(thrown));
      if (reply?.lease !== undefined) return reply.lease;
    }
  }

  /** The group is missing if the cluster was restored from a backup that is older than the group. */
  async #createAgain(thrown: unknown): Promise<undefined> {
    if (!hasCode(thrown, 'NOT_FOUND')) throw thrown;
    if (!(await this.#create('oldest')).isNew) throw thrown;
    this.context.log.error(`${this.#subject} continues at the oldest job, because the cluster no longer had its group`);
  }

  #create(begin: 'now' | 'oldest'): Promise<ReplyOf<typeof api.createConsumerGroup>> {
    const { connection, signal } = this.context;
    const request = { group: this.group, filter: this.#filter, begin };
    return connection.run(signal, (stop) => connection.call(api.createConsumerGroup, request, { signal: stop.signal }));
  }

  #report({ missed }: Grant): void {
    const { log } = this.context;
    if (missed > 0)
      log.error(
        `${this.#subject} continues at the oldest job, because its position has expired. ` +
          `The cluster has deleted ${missed} of the ended jobs before the group has reached them.`,
      );
  }
}
