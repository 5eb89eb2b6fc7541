import type { Timeline } from '@das/contracts';
import { useMemo } from 'react';
import { Button } from '../ui/panel.js';
import ui from '../ui/ui.module.css';
import { type NodeGroup, groupNodes } from './rows.js';
import styles from './timeline.module.css';

interface Props {
  readonly timeline: Timeline | undefined;
  readonly path: readonly NodeGroup[];
  readonly setPath: (path: readonly NodeGroup[]) => void;
}

const describeGroup = ({ nodes }: NodeGroup): string =>
  nodes.length === 1 ? `${nodes[0]}` : `${nodes[0]} to ${nodes.at(-1)}`;

/** Opens a group of nodes of a large timeline, and leads back to all nodes. Shows nothing for a small timeline. */
export function NodePath({ timeline, path, setPath }: Props) {
  const groups = useMemo(() => groupNodes(timeline?.slots ?? []), [timeline]);
  const isGrouped = groups.some(({ nodes }) => nodes.length > 1);
  if (path.length === 0 && !isGrouped && timeline?.widths === undefined) return null;
  return (
    <div className={styles.path} role="group" aria-label="Visible nodes">
      {['All nodes', ...path.map(describeGroup)].map((name, depth) => (
        <Button key={name} small aria-pressed={depth === path.length} onClick={() => setPath(path.slice(0, depth))}>
          {name}
        </Button>
      ))}
      {groups.length > 1 && (
        <select
          className={ui.field}
          aria-label="Open a row"
          value=""
          onChange={({ target }) => setPath([...path, ...groups.filter(({ name }) => name === target.value)])}
        >
          <option value="">{isGrouped ? 'Open a group of nodes' : 'Open a node'}</option>
          {groups.map((group) => (
            <option key={group.name} value={group.name}>
              {describeGroup(group)}
            </option>
          ))}
        </select>
      )}
    </div>
  );
}
