import { readFile } from 'node:fs/promises';
import { Das, type Job, JobError, type Script } from '@das-node/client';
import { BadGatewayException, Injectable } from '@nestjs/common';

const {
  ATOMSPACE_URL = 'http://127.0.0.1:40009',
  // The address that browsers use can differ from the one that this application uses.
  DASHBOARD_URL = process.env['DAS_URL'],
  SCORE_CPU_MS = '0',
} = process.env;

/** The folder of the example das-quality, which is next to this one. */
const jobFolder = new URL('../../das-quality/', import.meta.url);

/** One answer of the server, with the score that das_quality.py has given it. */
interface Score {
  readonly score: number;
  /** The value of each variable of the query, in MeTTa. */
  readonly variables: Record<string, string>;
  readonly expression: string;
  readonly handle: string;
}

/** Where a person can see what a job has done. `trace` is omitted if the cluster has no Jaeger. */
interface Links {
  readonly job: string;
  readonly dashboard: string | undefined;
  readonly trace: string | undefined;
}

export interface Ranking extends Links {
  readonly ranking: Score[];
}

/** Runs the job of the example das-quality. */
@Injectable()
export class RankingService {
  constructor(private readonly das: Das) {}

  /**
   * Sends `query` to the DAS server, scores all its answers on the cluster, and returns the best 100. The signal cancels the job.
   * @throws BadGatewayException if the job fails, for example because the server refuses the query.
   */
  async rank(query: string, signal: AbortSignal): Promise<Ranking> {
    const params = { url: ATOMSPACE_URL, query, cpu_ms: Number(SCORE_CPU_MS) };
    // The script gets no items, because its function `split` creates them. For that, it needs the network.
    const options = { name: 'das-quality', params, network: true, signal };
    const job = await this.das.submit<never, Score>(await readScript(), undefined, options);
    const ranking: Score[] = [];
    try {
      for await (const score of job.results({ signal })) ranking.push(score);
    } catch (error) {
      if (signal.aborted) await job.cancel();
      if (!(error instanceof JobError)) throw error;
      throw new BadGatewayException({ message: error.message, ...(await findLinks(job)) });
    }
    // The links come last, so that they stay visible in a terminal.
    return { ranking, ...(await findLinks(job)) };
  }
}

async function readScript(): Promise<Script> {
  const read = (name: string) => readFile(new URL(name, jobFolder), 'utf8');
  return {
    language: 'python',
    text: await read('das_quality.py'),
    files: { 'das_query.py': await read('das_query.py'), 'das_router.py': await read('das_router.py') },
  };
}

async function findLinks(job: Job): Promise<Links> {
  const { id, traceUrl } = await job.status();
  return { job: id, dashboard: DASHBOARD_URL && `${DASHBOARD_URL}/#/jobs/${id}`, trace: traceUrl };
}
