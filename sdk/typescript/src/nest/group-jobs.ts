import { hasCode } from '@das/api-client';
import { api, setAsideLimits } from '@das/contracts';
import type { JobId } from '@das/kernel';
import type { Connection } from '../connection.js';
import type { GroupLease } from './group-lease.js';
import type { JobClaim, JobEndedEvent } from './job-ended-listener.js';

/** Time for which a request waits for the next ended job (ms). A set-aside job that becomes due is noticed afterwards. */
const waitMs = 5_000;

/** The jobs for the holder of a lease: those of the stream, and the set-aside jobs that are due. */
export class GroupJobs {
  constructor(
    private readonly connection: Connection,
    private readonly lease: GroupLease,
  ) {}

  /** Alternates between both kinds, so that many due jobs that fail again do not block the stream. Ends by throwing. */
  async *read(cursor: string): AsyncGenerator<JobEndedEvent, void> {
    const { connection, lease } = this;
    for (let after = cursor; ;) {
      void connection.discover();
      const due = await connection.run(lease.signal, ({ signal }) => this.#findDue(signal));
      if (due !== undefined) yield due;
      const request = { after, waitMs: due === undefined ? waitMs : 0 };
      const page = await connection.run(lease.signal, ({ signal }) =>
        connection.call(api.listEndedJobs, request, { signal }),
      );
      for (const job of page.jobs) {
        lease.signal.throwIfAborted();
        yield { ...job, claim: this.#claimNew(job.id, job.cursor) };
      }
      after = page.cursor;
    }
  }

  async #findDue(signal: AbortSignal): Promise<JobEndedEvent | undefined> {
    const request = { group: this.lease.group, due: true, limit: 1 };
    const [due] = (await this.connection.call(api.listSetAsideJobs, request, { signal })).jobs;
    if (due === undefined) return undefined;
    const view = await this.connection.call(api.getJob, { job: due.job }, { signal }).catch(ignoreDeletedJob);
    return { id: due.job, view, claim: this.#claimDue(due.job) };
  }

  #claimNew(job: JobId, cursor: string): JobClaim {
    const { lease } = this;
    return {
      confirm: () => lease.confirm(),
      skip: () => lease.pass(cursor),
      save: () => {
        lease.pass(cursor);
        return lease.renew();
      },
      setAside: async (error) => {
        await this.#setAside(job, error, cursor);
        lease.pass(cursor);
      },
    };
  }

  #claimDue(job: JobId): JobClaim {
    const { connection, lease } = this;
    const remove = async (): Promise<void> => {
      await connection
        .run(undefined, ({ signal }) => connection.call(api.removeSetAsideJob, { group: lease.group, job }, { signal }))
        .catch(ignoreDeletedJob);
    };
    return {
      isSetAside: true,
      confirm: () => lease.confirm(),
      skip: remove,
      save: remove,
      setAside: (error) => this.#setAside(job, error),
    };
  }

  async #setAside(job: JobId, error: string, cursor?: string): Promise<void> {
    const { connection, lease } = this;
    const request = {
      group: lease.group,
      token: lease.token,
      job,
      cursor,
      error: error.slice(0, setAsideLimits.errorLengthMax),
    };
    try {
      await connection.run(undefined, ({ signal }) => connection.call(api.setJobAside, request, { signal }));
    } catch (thrown) {
      if (hasCode(thrown, 'LOCK_LOST') || hasCode(thrown, 'CURSOR_EXPIRED')) lease.lose(thrown);
      else ignoreDeletedJob(thrown);
    }
  }
}

function ignoreDeletedJob(thrown: unknown): undefined {
  if (!hasCode(thrown, 'JOB_NOT_FOUND')) throw thrown;
}
