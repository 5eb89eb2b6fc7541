import type { RequestAt } from '@das/api-client';
import type { JobView } from '@das/contracts';
import { skipToken, useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { client, toSessionUrl } from '../api.js';
import { formatCount } from '../format.js';
import { Button, Failed, Loading, Panel } from '../ui/panel.js';
import ui from '../ui/ui.module.css';
import { DataTable, NumberingNote } from '../ui/data-table.js';
import styles from './job.module.css';
import { type Lines, readLines } from '../live/read-lines.js';
import { type ResultTable, toItemTable, toTable } from '../result-table.js';
import { hasEnded } from '../live/use-job.js';

const shownMax = 1_000;
/** Maximum number of lines in the overview. */
const shortMax = 8;
const pollMs = 5_000;

const route = 'GET /v1/jobs/{id}/results';

/**
 * Returns the request for the results. Before the job has succeeded, only the results of single items are available. Returns undefined if
 * the script has no such results, because it defines `reduce` or no `map`.
 */
function findResults({ id, state, functions }: JobView): RequestAt<typeof route> | undefined {
  if (state === 'succeeded') return { job: id };
  return functions.map && !functions.reduce ? { job: id, partial: true } : undefined;
}

/** The first results as a table or as text, and all of them as a download. The overview shows results only if the job has succeeded. */
export function ResultsPanel({ job, isShort = false }: { readonly job: JobView; readonly isShort?: boolean }) {
  const max = isShort ? shortMax : shownMax;
  const hasSucceeded = job.state === 'succeeded';
  const request = isShort && !hasSucceeded ? undefined : findResults(job);
  const { data, error, refetch } = useQuery({
    queryKey: ['results', request, max, hasEnded(job)],
    queryFn: request === undefined ? skipToken : async () => readLines(await client.open(route, request), max),
    staleTime: hasSucceeded ? Infinity : 0,
    refetchInterval: hasEnded(job) ? false : pollMs,
  });
  const [isText, setText] = useState(false);
  const table = data === undefined || isText ? undefined : (hasSucceeded ? toTable : toItemTable)(data.lines);
  if (isShort && !hasSucceeded) return null;
  if (request === undefined)
    return (
      <Panel title="Results">
        <p className={ui.message}>
          {hasEnded(job) ? 'The job has no result.' : 'The results appear here when the job has succeeded.'}
        </p>
      </Panel>
    );
  const count = data && describeLines(data, hasSucceeded);
  return (
    <Panel
      title="Results"
      note={count}
      actions={
        <div className={`${ui.end} ${styles.actions}`}>
          {!isShort && (
            <Button small aria-pressed={isText} onClick={() => setText(!isText)}>
              Text
            </Button>
          )}
          <a className={`${ui.button} ${ui.small}`} href={toSessionUrl(route, request)} download={`${job.name}.ndjson`}>
            Download
          </a>
          {!isShort && <RowLinks job={job} />}
        </div>
      }
    >
      {data === undefined && (error === null ? <Loading /> : <Failed error={error} retry={() => void refetch()} />)}
      {data?.lines.length === 0 && (
        <p className={ui.message}>{hasSucceeded ? 'The result is empty.' : 'No item is done yet.'}</p>
      )}
      {table !== undefined && <Table {...table} />}
      {!hasSucceeded && data !== undefined && data.lines.length > 0 && <NumberingNote className={ui.message} />}
      {data !== undefined && data.lines.length > 0 && table === undefined && (
        <pre className={styles.text} tabIndex={0}>
          {data.lines.join('\n')}
        </pre>
      )}
    </Panel>
  );
}

const rowFormats = [
  ['ndjson', 'With items'],
  ['xlsx', 'Excel'],
  ['csv', 'CSV'],
  ['tsv', 'TSV'],
  ['parquet', 'Parquet'],
] as const;

/** Downloads of the results together with their items. The columns of a table are known only when the job has ended. */
export function RowLinks({ job }: { readonly job: JobView }) {
  const partial = job.state !== 'succeeded';
  const { map, reduce, gather } = job.functions;
  const hasItems = partial || (map && !reduce && !gather);
  return rowFormats
    .filter(([format]) => (format === 'ndjson' ? hasItems : hasEnded(job)))
    .map(([format, name]) => (
      <a
        key={format}
        className={`${ui.button} ${ui.small}`}
        href={toSessionUrl('GET /v1/jobs/{id}/rows', { job: job.id, format, partial, byteOrderMark: true })}
        download={`${job.name}.${format}`}
      >
        {name}
      </a>
    ));
}

function describeLines({ lines, isComplete, isCut }: Lines, hasSucceeded: boolean): string {
  const count = formatCount(lines.length, 'line');
  const first = lines.length === 1 ? 'the first line' : `the first ${count}`;
  const source = hasSucceeded ? '' : ', from completed items only';
  return `${isComplete ? count : first}${source}${isCut ? '. Long lines are complete only in the download' : ''}`;
}

function Table({ columns, rows }: ResultTable) {
  return (
    <DataTable label="Results as a table" columns={columns}>
      {rows.map((row, i) => (
        <tr key={i}>
          {'error' in row ? (
            <td colSpan={columns.length} className={styles.error}>
              {row.error}
            </td>
          ) : (
            row.cells.map((cell, column) => <td key={column}>{cell}</td>)
          )}
        </tr>
      ))}
    </DataTable>
  );
}
