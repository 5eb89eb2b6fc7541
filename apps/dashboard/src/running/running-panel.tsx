import type { RunningDetail } from '@das/contracts';
import { formatBytes } from '@das/kernel';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { client } from '../api.js';
import { formatShortTime } from '../format.js';
import { Button, Failed, Loading, Panel } from '../ui/panel.js';
import ui from '../ui/ui.module.css';
import styles from './running.module.css';

const pollMs = 2_000;
const limits = { short: 10, long: 100 };

/** Lists the running items of a job or of a node, oldest first. */
export function RunningPanel({ job, node }: { readonly job?: string; readonly node?: string }) {
  const [limit, setLimit] = useState(limits.short);
  const { data, error, refetch } = useQuery({
    queryKey: ['running', job, node, limit],
    queryFn: () => client.call('GET /v1/running', { job, node, limit }),
    refetchInterval: pollMs,
  });
  const silent = data === undefined || data.silent.length === 0 ? '' : `; no reply from ${data.silent.join(', ')}`;
  return (
    <Panel
      title="Running items"
      note={`${data?.more === true ? `the oldest ${data.items.length}` : 'oldest first'}${silent}`}
      actions={
        data?.more === true &&
        limit < limits.long && (
          <Button small plain className={ui.end} onClick={() => setLimit(limits.long)}>
            Show more
          </Button>
        )
      }
    >
      {data === undefined && (error === null ? <Loading /> : <Failed error={error} retry={() => void refetch()} />)}
      {data?.items.length === 0 && <p className={ui.message}>No item is running at the moment.</p>}
      <ul className={styles.list}>
        {data?.items.map((one) => (
          <Row key={`${one.job} ${one.node} ${one.part} ${one.item}`} running={one} showsJob={job === undefined} />
        ))}
      </ul>
    </Panel>
  );
}

interface RowProps {
  readonly running: RunningDetail;
  /** Shows the job instead of the node. */
  readonly showsJob: boolean;
}

function Row({ running, showsJob }: RowProps) {
  const { job, node, item, step, input, ms, memoryBytes } = running;
  return (
    <li>
      <b>{item === undefined ? step : `item ${item + 1}`}</b>
      <code title={input}>{input}</code>
      <p>
        <span>{showsJob ? <a href={`#/jobs/${job}`}>{job}</a> : node}</span>
        <span title="Time since the start of the item">{formatShortTime(ms)}</span>
        <span title="Memory of the worker and its child processes">
          {memoryBytes === undefined ? '' : formatBytes(memoryBytes)}
        </span>
      </p>
    </li>
  );
}
