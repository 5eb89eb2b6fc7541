import type { NodeFilter, NodeSummary } from '@das/contracts';
import { formatNumber } from '../format.js';
import { replaceQuery, useRoute } from '../route.js';
import { Button } from '../ui/panel.js';
import ui from '../ui/ui.module.css';
import styles from './cluster.module.css';

/** The filter of the nodes. It is part of the address of the page. The node validates it. */
export function useNodeFilter(): NodeFilter {
  const { state, role, label, release, name, problems } = Object.fromEntries(useRoute().query);
  const pattern = name === undefined || name.includes('*') ? name : `*${name.trim()}*`;
  return { state, role, label, release, name: pattern, problems: problems !== undefined } as NodeFilter;
}

/** The field for a part of a name, or for a pattern. */
export function NameFilter() {
  return (
    <input
      className={`${ui.field} ${ui.end}`}
      type="search"
      placeholder="Name of a node"
      aria-label="Filter the nodes"
      maxLength={64}
      value={useRoute().query.get('name') ?? ''}
      onChange={({ target }) => replaceQuery({ name: target.value })}
    />
  );
}

/** The number of nodes in each group. A click on a group filters the list, and a second click removes this filter. */
export function NodeGroups({ summary }: { readonly summary: NodeSummary }) {
  const { problems, states, roles, versions, labels } = summary;
  return (
    <div className={styles.groups}>
      <Groups title="Health" field="problems" groups={[{ value: 'problems', nodes: problems }]} />
      <Groups title="State" field="state" groups={states} />
      <Groups title="Role" field="role" groups={roles} />
      <Groups title="Release" field="release" groups={versions} />
      <Groups title="Label" field="label" groups={labels} />
    </div>
  );
}

interface GroupsProps {
  readonly title: string;
  readonly field: keyof NodeFilter;
  readonly groups: NodeSummary['states'];
}

function Groups({ title, field, groups }: GroupsProps) {
  const chosen = useRoute().query.get(field);
  // The chosen group keeps its button after its last node has left it. Otherwise the filter could not be removed.
  const isListed = chosen === null || groups.some(({ value }) => value === chosen);
  const shown: readonly { value: string; nodes?: number }[] = isListed ? groups : [...groups, { value: chosen }];
  if (shown.length === 0) return null;
  return (
    <div role="group" aria-label={title}>
      <span className={ui.quiet}>{title}</span>
      <div>
        {shown.map(({ value, nodes }) => (
          <Button
            key={value}
            small
            disabled={value === '…'}
            aria-pressed={value === chosen}
            onClick={() => replaceQuery({ [field]: value === chosen ? '' : value })}
          >
            {value === '…' ? 'others' : value} <b>{nodes !== undefined && formatNumber(nodes)}</b>
          </Button>
        ))}
      </div>
    </div>
  );
}
