import type { NodeSummary, NodeView } from '@das/contracts';
import { useState } from 'react';
import { formatBytes } from '@das/kernel';
import { describeError } from '../api.js';
import { formatAge, formatCount, formatNumber } from '../format.js';
import { useLive, useNodeTime } from '../live/connection.js';
import { useNodeList } from '../live/use-nodes.js';
import { Button, Loading, Panel } from '../ui/panel.js';
import { StateShape } from '../ui/state.js';
import ui from '../ui/ui.module.css';
import styles from './cluster.module.css';
import { DrainButton } from './drain-button.js';
import { NameFilter, NodeGroups, useNodeFilter } from './node-groups.js';
import { useHistory, useJobColour } from './use-history.js';

/** Maximum number of slots that are shown as separate cells. For a node with more slots, a bar replaces the cells. */
const cellsMax = 32;

/** The nodes and their load. The name of a node leads to its page. */
export function NodesPanel() {
  const cluster = useLive('cluster');
  if (cluster?.summary !== undefined) return <ManyNodesPanel all={cluster.summary} />;
  return <Panel title="Nodes">{cluster === undefined ? <Loading /> : <NodesTable nodes={cluster.nodes} />}</Panel>;
}

/** Number of nodes that the list of a large cluster shows at first. */
const firstRows = 20;
/** Maximum number of nodes in that list. */
const rowsMax = 200;

/** The nodes of a large cluster: groups that are also filters, and the first nodes that match. */
function ManyNodesPanel({ all }: { readonly all: NodeSummary }) {
  const [limit, setLimit] = useState(firstRows);
  const { list, error } = useNodeList({ ...useNodeFilter(), sort: 'problems', limit });
  const hidden = list === undefined ? 0 : list.summary.nodes - list.nodes.length;
  return (
    <Panel title="Nodes" note={`${formatNumber(all.nodes)}, with problems first`} actions={<NameFilter />}>
      <NodeGroups summary={all} />
      {error !== null && (
        <p className={ui.message} role="alert">
          {describeError(error)}
        </p>
      )}
      {list === undefined ? <Loading /> : list.nodes.length > 0 && <NodesTable nodes={list.nodes} />}
      <p className={styles.rest}>
        <span role="status">
          {list?.nodes.length === 0 && 'No node matches.'}
          {hidden > 0 && `Not shown: ${formatCount(hidden, 'node')}. Select a group, or enter a name.`}
        </span>
        {hidden > 0 && limit < rowsMax && (
          <Button small onClick={() => setLimit(rowsMax)}>
            Show more
          </Button>
        )}
      </p>
    </Panel>
  );
}

function NodesTable({ nodes }: { readonly nodes: readonly NodeView[] }) {
  return (
    <table className={styles.table}>
      <thead>
        <tr>
          <th scope="col">Node</th>
          <th scope="col">Slots</th>
          <th scope="col" className={styles.wide}>
            CPU load
          </th>
          <th scope="col" className={`${styles.number} ${styles.medium}`}>
            Memory
          </th>
          <th scope="col" className={`${styles.number} ${styles.wide}`}>
            Parts/s
          </th>
          <th scope="col" className={`${styles.number} ${styles.wide}`}>
            Round trip
          </th>
          <th scope="col" className={`${styles.number} ${styles.medium}`}>
            Up
          </th>
          <th scope="col">
            <span className={ui.hiddenText}>Actions</span>
          </th>
        </tr>
      </thead>
      <tbody>
        {nodes.map((node) => (
          <NodeRow key={node.name} node={node} />
        ))}
      </tbody>
    </table>
  );
}

function NodeRow({ node }: { readonly node: NodeView }) {
  const { name, state, memoryBytes, memoryAllBytes, partsPerSecond, rttMs, startedAt } = node;
  const now = useNodeTime();
  const isHere = state === 'alive';
  return (
    <tr data-away={!isHere || undefined}>
      <td>
        <a className={styles.name} href={`#/nodes/${name}`}>
          <span className={isHere ? ui.alive : ui.failed}>
            <StateShape state={isHere ? 'alive' : 'failed'} />
          </span>
          {name}
        </a>
        <span className={styles.role}>{describeRole(node)}</span>
      </td>
      <td>
        <Slots node={node} />
      </td>
      <td className={styles.wide}>{isHere && <Load node={node} />}</td>
      <td className={`${styles.number} ${styles.medium}`}>
        {memoryBytes !== undefined && memoryAllBytes !== undefined && (
          <>
            {formatBytes(memoryBytes)} <span className={ui.quiet}>of {formatBytes(memoryAllBytes)}</span>
          </>
        )}
      </td>
      <td className={`${styles.number} ${styles.wide}`}>{isHere && partsPerSecond?.toFixed(1)}</td>
      <td className={`${styles.number} ${styles.wide}`}>{rttMs !== undefined && `${rttMs.toFixed(1)} ms`}</td>
      <td className={`${styles.number} ${styles.medium}`}>
        {isHere && startedAt !== undefined && <span className={ui.quiet}>{formatAge(now - startedAt)}</span>}
      </td>
      <td className={styles.number}>
        <DrainButton node={node} />
      </td>
    </tr>
  );
}

function describeRole({ leader, state, drained, warning }: NodeView): string {
  if (state === 'left') return 'stopped';
  if (state !== 'alive') return 'does not respond';
  return [leader ? 'leads' : '', drained === true ? 'drained' : '', warning === undefined ? '' : 'has a warning']
    .filter(Boolean)
    .join(', ');
}

/** One cell per slot in the color of its job, or a bar for many slots. */
function Slots({ node: { slots, running, jobSlots = {}, state } }: { readonly node: NodeView }) {
  const colour = useJobColour();
  if (state === 'dead' || state === 'left') return null;
  const label = `${running} of ${slots} busy`;
  if (slots > cellsMax)
    return (
      <div className={styles.bar} role="img" aria-label={label}>
        <span className={ui.track}>
          <i style={{ width: `${(100 * running) / slots}%`, background: 'var(--done-2)' }} />
        </span>
        {formatNumber(running)} <span className={ui.quiet}>of {formatNumber(slots)}</span>
      </div>
    );
  const slotJobs = Object.entries<number>(jobSlots)
    .sort()
    .flatMap(([job, used]) => Array<string>(used).fill(job));
  return (
    <div className={styles.cells} role="img" aria-label={label}>
      {Array.from({ length: slots }, (_, i) => {
        const job = slotJobs[i];
        return <i key={i} style={job === undefined ? undefined : { background: colour(job) }} />;
      })}
    </div>
  );
}

const curve = { width: 88, height: 20 } as const;

/** The CPU load in the last 15 minutes as a line, and the current load as a number. */
function Load({ node: { name, cpu } }: { readonly node: NodeView }) {
  const values = useHistory(15).data?.cpu[name] ?? [];
  const toX = (i: number): number => Math.round((i * curve.width * 10) / Math.max(1, values.length - 1)) / 10;
  const path = values.map((value, i) => {
    if (value === null) return '';
    return `${typeof values[i - 1] === 'number' ? 'L' : 'M'}${toX(i)} ${(curve.height - 1 - value * (curve.height - 2)).toFixed(1)}`;
  });
  return (
    <div className={styles.load}>
      <svg {...curve} aria-hidden="true">
        <path d={path.join('')} />
      </svg>
      {cpu !== undefined && `${Math.round(100 * cpu)} %`}
    </div>
  );
}
