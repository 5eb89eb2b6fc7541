import {
  toCommandOutcome,
  type CommandOutcome,
  type JobView,
  type OutcomeLine,
  type OutputBytes,
  type OutputStream,
} from '@das/contracts';
import { formatBytes, tryOr } from '@das/kernel';
import { useQuery } from '@tanstack/react-query';
import { client, toSessionUrl } from '../api.js';
import { formatCount, formatNumber } from '../format.js';
import { readLines, type Lines } from '../live/read-lines.js';
import { hasEnded } from '../live/use-job.js';
import { Failed, Loading, Panel } from '../ui/panel.js';
import ui from '../ui/ui.module.css';
import styles from './job.module.css';
import { RowLinks } from './results-panel.js';

/** Maximum number of characters that the page shows of one stream. */
const textCharactersMax = 4_000;

/** Parses the partial results of a command. The preview can end within a line. */
const toOutcomes = ({ lines, isComplete }: Lines) => ({
  outcomes: lines.flatMap(parseLine),
  isComplete,
});

function parseLine(line: string): CommandOutcome[] {
  return tryOr(() => [toCommandOutcome(JSON.parse(line) as OutcomeLine)], []);
}

/** Maximum number of characters that the page shows of an item. */
const itemCharactersMax = 200;

/** Formats a line of `/items`: a text without quotes, a file as its name, and each other value as JSON with all its digits. */
function formatItem(line: string, isFile = false): string {
  const value = tryOr(() => JSON.parse(line) as unknown, undefined);
  const name = isFile ? (value as { name?: unknown } | undefined)?.name : value;
  const text = typeof name === 'string' ? name : line;
  return text.length > itemCharactersMax ? `${text.slice(0, itemCharactersMax)}…` : text;
}

/** Says how an item has ended: `exit code 0`, `SIGKILL`, or the reason why it has neither. */
function describeEnding({ output: { exitCode, signal, skipped }, error }: CommandOutcome): string {
  if (exitCode !== undefined) return `exit code ${exitCode}`;
  return signal ?? error?.message ?? (skipped ? 'skipped' : '');
}

/** Keeps the beginning and the end of a long text, because the reason for a failure is usually at its end. */
function shortenText(text: string): string {
  if (text.length <= textCharactersMax) return text;
  const half = textCharactersMax / 2;
  return `${text.slice(0, half)}\n… the download has all output …\n${text.slice(-half)}`;
}

const shownMax = 200;
/** Maximum number of items in the overview. */
const shortMax = 4;
/** Maximum number of items in one request. */
const itemsMax = 1_000;
const pollMs = 5_000;

const streamNames = { stdout: 'Standard output', stderr: 'Standard error' } as const;
const smallButton = `${ui.button} ${ui.small}`;

/** What the first items of a command have written and how they ended, and all output as a download. */
export function OutputPanel({ job, isShort = false }: { readonly job: JobView; readonly isShort?: boolean }) {
  const max = isShort ? shortMax : shownMax;
  const open = () => client.open('GET /v1/jobs/{id}/results', { job: job.id, partial: true });
  const { data, error, refetch } = useQuery({
    queryKey: ['output', job.id, max, hasEnded(job)],
    queryFn: async () => toOutcomes(await readLines(await open(), max, Infinity)),
    staleTime: hasEnded(job) ? Infinity : 0,
    refetchInterval: hasEnded(job) ? false : pollMs,
  });
  const texts = useItemTexts(job, data?.outcomes ?? []);
  const count = formatCount(data?.outcomes.length ?? 0, 'item');
  return (
    <Panel
      title="Output"
      note={data && (data.isComplete ? count : `the first ${count}`)}
      actions={<Downloads job={job} isShort={isShort} />}
    >
      {data === undefined && (error === null ? <Loading /> : <Failed error={error} retry={() => void refetch()} />)}
      {data?.outcomes.length === 0 && data.isComplete && <p className={ui.message}>No item has ended.</p>}
      <ul>
        {data?.outcomes.map((outcome) => (
          <Item key={outcome.item} name={job.name} text={texts.get(outcome.item)} outcome={outcome} />
        ))}
      </ul>
    </Panel>
  );
}

/** Returns the items of these outcomes as text, by their numbers. */
function useItemTexts(
  { id, generation, inputFiles }: JobView,
  outcomes: readonly CommandOutcome[],
): Map<number, string> {
  const from = outcomes[0]?.item ?? 0;
  const limit = Math.min(itemsMax, (outcomes.at(-1)?.item ?? -1) + 1 - from);
  const { data = [] } = useQuery({
    queryKey: ['item texts', id, generation, from, limit],
    queryFn: async () => {
      const { lines } = await readLines(await client.open('GET /v1/jobs/{id}/items', { job: id, from, limit }), limit);
      return lines.map((line) => formatItem(line, inputFiles));
    },
    enabled: limit > 0,
    staleTime: Infinity,
  });
  return new Map(data.map((text, i) => [from + i, text]));
}

function Downloads({ job, isShort }: { readonly job: JobView; readonly isShort: boolean }) {
  const toUrl = (stream: OutputStream) => toSessionUrl('GET /v1/jobs/{id}/output', { job: job.id, stream });
  return (
    <div className={`${ui.end} ${styles.actions}`}>
      <a className={smallButton} href={toUrl('stdout')} download={`${job.name}.stdout`}>
        Download
      </a>
      {!isShort && (
        <a className={smallButton} href={toUrl('stderr')} download={`${job.name}.stderr`}>
          {streamNames.stderr}
        </a>
      )}
      {!isShort && <RowLinks job={job} />}
    </div>
  );
}

interface ItemProps {
  readonly name: string;
  readonly text: string | undefined;
  readonly outcome: CommandOutcome;
}

function Item({ name, text, outcome }: ItemProps) {
  const { item, output, error } = outcome;
  return (
    <li className={styles.failure}>
      <p>
        <b>Item {formatNumber(item + 1)}</b>
        {text !== undefined && <code>{text}</code>}
        <span>
          {error === undefined ? describeEnding(outcome) : <b className={styles.error}>{describeEnding(outcome)}</b>}
        </span>
      </p>
      {(['stdout', 'stderr'] as const).map((stream) => (
        <Stream key={stream} stream={stream} bytes={output[stream]} file={`${name}-${item + 1}.${stream}`} />
      ))}
    </li>
  );
}

/** Shows text, and offers any other bytes as a file. */
function Stream({
  stream,
  bytes,
  file,
}: {
  readonly stream: OutputStream;
  readonly bytes: OutputBytes;
  readonly file: string;
}) {
  if (bytes === '') return null;
  if (typeof bytes === 'string')
    return (
      <>
        {stream === 'stderr' && <p className={ui.quiet}>{streamNames.stderr}</p>}
        <pre className={styles.traceback} tabIndex={0} role="group" aria-label={streamNames[stream]}>
          {shortenText(bytes)}
        </pre>
      </>
    );
  const isObject = 'sha256' in bytes;
  const href = isObject
    ? toSessionUrl('GET /v1/objects/{sha256}', { sha256: bytes.sha256 })
    : `data:application/octet-stream;base64,${bytes.base64}`;
  return (
    <p className={ui.quiet}>
      {streamNames[stream]}: {formatBytes(bytes.$bytes)}, {isObject ? 'too large to show' : 'not text'}.{' '}
      <a href={href} download={file}>
        Download {file}
      </a>
    </p>
  );
}
