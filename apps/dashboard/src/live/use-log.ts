import type { RequestAt } from '@das/api-client';
import type { JobView, LogLine, LogLines } from '@das/contracts';
import { useQuery } from '@tanstack/react-query';
import { client, queries } from '../api.js';
import { useLiveJob } from './connection.js';
import { hasEnded } from './use-job.js';

/** Maximum number of lines that the page keeps. The download contains all lines. */
const keptMax = 20_000;
/** Number of lines that one request reads. */
const pageLines = 1_000;
const pollMs = 1_000;
/**
 * After the end of a job, its last lines can still arrive. The page stops reading after this number of consecutive reads without new lines.
 */
const lastReads = 2;

const route = 'GET /v1/jobs/{id}/logs?view=lines';

/** Selects the lines of a log. */
export type LogFilter = Pick<RequestAt<typeof route>, 'node' | 'part' | 'search' | 'stream'>;
type Source = LogFilter & { readonly job: string };

interface Log {
  readonly lines: readonly LogLine[];
  readonly next: number;
  /** Number of lines at the beginning of the log that the page does not show. */
  readonly omitted: number;
  /** Number of consecutive reads without new lines after the end of the job. */
  readonly idleReads: number;
}

const nothing: Log = { lines: [], next: 0, omitted: 0, idleReads: 0 };

/**
 * Reads the output that the script printed. Each request continues after the lines that the page has, so no line is missing after an
 * interruption. While the job runs and the event stream reports its output, reads only if there is new output, because each read costs the
 * node CPU time. With `isComplete`, also reads the older lines, if the log has at most {@link keptMax} lines.
 */
export function useLog(job: JobView, isComplete: boolean, filter: LogFilter = {}) {
  const source = { job: job.id, ...filter };
  const queryKey = ['log', source, isComplete];
  const newest = useLiveJob(job.id)?.newestLog ?? Infinity;
  return useQuery({
    queryKey,
    queryFn: async (): Promise<Log> => {
      const before = queries.getQueryData<Log>(queryKey);
      if (before !== undefined) {
        const log = await readNewer(source, before);
        return { ...log, idleReads: hasEnded(job) && log.lines === before.lines ? before.idleReads + 1 : 0 };
      }
      const page = await readPage(source);
      const isSmall = page.omitted + page.lines.length <= keptMax;
      return isComplete && page.omitted > 0 && isSmall ? readNewer(source, nothing) : { ...nothing, ...page };
    },
    refetchInterval: ({ state: { data = nothing } }) => {
      const hasMore = hasEnded(job) ? data.idleReads < lastReads : newest > data.next;
      return hasMore && pollMs;
    },
    structuralSharing: false,
  });
}

const readPage = (source: Source, after?: number): Promise<LogLines> =>
  client.call(route, { ...source, limit: pageLines, after });

/** Reads the lines that follow those in `before`. */
async function readNewer(source: Source, before: Log): Promise<Log> {
  let log = before;
  for (let pages = 0; pages < keptMax / pageLines; pages += 1) {
    const page = await readPage(source, log.next);
    log = append(log, page);
    if (!page.more) break;
  }
  return log;
}

function append(before: Log, { lines, next, omitted }: LogLines): Log {
  if (lines.length === 0) return { ...before, next };
  const all = [...before.lines, ...lines];
  const surplus = Math.max(0, all.length - keptMax);
  return { ...before, lines: all.slice(surplus), next, omitted: before.omitted + omitted + surplus };
}
