import { useNodes } from '../live/use-nodes.js';
import { replaceQuery, useRoute } from '../route.js';
import ui from '../ui/ui.module.css';
import { type Filters, readFilters } from './filters.js';

/** The filters of the current page. They are part of its address. */
export const useFilters = (): Filters => readFilters(useRoute().query);

interface Props {
  readonly what: 'logs' | 'parts';
  readonly filters: Filters;
  /** The states that can be selected: their values and the names to show. */
  readonly states: Readonly<Record<string, string>>;
  /** Nodes that appear in the data. Some of them may have left the cluster, but the user can still select them. */
  readonly nodes: readonly string[];
}

/** Fields to filter logs or parts by node, part or item, and state. Logs also have a search for text. */
export function FilterFields({ what, filters, states, nodes }: Props) {
  const live = (useNodes() ?? []).map(({ name }) => name as string);
  const names = [...new Set([...live, ...nodes, ...(filters.node === '' ? [] : [filters.node])])].sort((a, b) =>
    a.localeCompare(b, 'en', { numeric: true }),
  );
  const renderInput = (name: 'part' | 'text', label: string) => (
    <input
      className={ui.field}
      type="search"
      placeholder={label}
      aria-label={`Filter the ${what}: ${label.toLowerCase()}`}
      value={filters[name]}
      onChange={({ target }) => replaceQuery({ [name]: target.value })}
    />
  );
  return (
    <>
      <Select label={`Filter the ${what}: node`} value={filters.node} name="node">
        <option value="">All nodes</option>
        {names.map((name) => (
          <option key={name}>{name}</option>
        ))}
      </Select>
      <Select label={`Filter the ${what}: state`} value={filters.state} name="state">
        {Object.entries(states).map(([value, name]) => (
          <option key={value} value={value}>
            {name}
          </option>
        ))}
      </Select>
      {renderInput('part', 'Item or part')}
      {what === 'logs' && renderInput('text', 'Text')}
    </>
  );
}

interface SelectProps {
  readonly label: string;
  readonly value: string;
  readonly name: 'node' | 'state';
  readonly children: React.ReactNode;
}

const Select = ({ label, value, name, children }: SelectProps) => (
  <select
    className={ui.field}
    aria-label={label}
    value={value}
    onChange={({ target }) => replaceQuery({ [name]: target.value })}
  >
    {children}
  </select>
);
