import type { JobView } from '@das/contracts';
import { useEffect, useMemo, useRef } from 'react';
import { formatBytes } from '@das/kernel';
import { toSessionUrl } from '../api.js';
import { Failed } from '../ui/panel.js';
import { JobStateMark } from '../ui/state.js';
import ui from '../ui/ui.module.css';
import styles from './commands.module.css';
import { describeRun, isOpen, getNodeName, getState, toGroup } from './runs.js';
import { parseTerminal, toColours } from './terminal-text.js';
import { useOutput } from './use-output.js';

interface Props {
  readonly job: JobView;
  /** Number of commands that the page shows at the same time. */
  readonly commands: number;
  /** Current time on the clock of the node (ms since 1970). */
  readonly now: number;
}

/** The output of a command on one node, and how it ended. */
export function Terminal({ job, commands, now }: Props) {
  const state = getState(job, now);
  const { data, error, refetch } = useOutput(job.id, isOpen(state), commands);
  const text = useMemo(() => new TextDecoder().decode(data?.bytes), [data]);
  const node = getNodeName(job);
  const omitted = (data?.next ?? 0) - (data?.bytes.length ?? 0);
  const hint = job.failure?.hint;
  return (
    <section className={styles.terminal} aria-label={`${job.name} on ${node}`}>
      <div className={styles.terminalHead}>
        <h3>{node}</h3>
        <span className={styles.end} role="status">
          <JobStateMark state={toGroup(state)} isShort />
          {describeRun(job, now)}
        </span>
        {omitted > 0 && <span>{formatBytes(omitted)} of older output is in the download</span>}
        <a
          className={ui.end}
          href={toSessionUrl('GET /v1/jobs/{id}/output', { job: job.id })}
          download={`${node}.txt`}
          aria-label={`Download the output on ${node}`}
        >
          Download
        </a>
      </div>
      {hint !== undefined && <p className={styles.hint}>{hint}</p>}
      {error !== null && data === undefined && <Failed error={error} retry={() => void refetch()} />}
      {(text !== '' || isOpen(state)) && <Screen text={text} label={`Output on ${node}`} />}
      {text === '' && !isOpen(state) && data !== undefined && (
        <p className={styles.hint}>The command printed nothing.</p>
      )}
    </section>
  );
}

/** If the view is at most this far from the end of the output (px), it scrolls to new lines automatically. */
const endPx = 24;

function Screen({ text, label }: { readonly text: string; readonly label: string }) {
  const screen = useRef<HTMLPreElement>(null);
  const isFollowing = useRef(true);
  useEffect(() => {
    if (isFollowing.current) screen.current?.scrollTo({ top: screen.current.scrollHeight });
  }, [text]);
  const handleScroll = (): void => {
    const { current } = screen;
    if (current !== null)
      isFollowing.current = current.scrollTop + current.clientHeight >= current.scrollHeight - endPx;
  };
  const tokens = useMemo(() => parseTerminal(text), [text]);
  return (
    <pre
      ref={screen}
      className={styles.screen}
      tabIndex={0}
      role="log"
      aria-live="off"
      aria-label={label}
      onScroll={handleScroll}
    >
      {tokens.map((token, i) => (
        <span
          key={i}
          className={[...token.decorations].map((name) => styles[name] ?? '').join(' ')}
          style={toColours(token)}
        >
          {token.value}
        </span>
      ))}
    </pre>
  );
}
