import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { type KeyboardEvent, useState } from 'react';
import { client } from '../api.js';
import { useNodes } from '../live/use-nodes.js';
import { Dialog } from '../ui/dialog.js';
import { JobStateMark } from '../ui/state.js';
import ui from '../ui/ui.module.css';
import { useSettled } from '../ui/settled.js';
import styles from './frame.module.css';

const nodesMax = 4;
const resultsMax = 8;
/** Time after the last key press before the search starts (ms). */
const typingMs = 250;

/** Finds jobs and nodes by name. The arrow keys select a result, and Enter opens it. */
export function SearchDialog({ onClose }: { readonly onClose: () => void }) {
  const [text, setText] = useState('');
  const [selected, setSelected] = useState(0);
  const results = useResults(useSettled(text.trim(), typingMs));
  const open = (href: string): void => {
    onClose();
    window.location.hash = href;
  };
  const handleKey = (event: KeyboardEvent): void => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    const result = results[selected];
    if (event.key === 'Enter' && result !== undefined) open(result.href);
    if (step === undefined || results.length === 0) return;
    event.preventDefault();
    setSelected((selected + step + results.length) % results.length);
  };
  return (
    <Dialog label="Find a job or node" onClose={onClose}>
      <input
        className={styles.searchField}
        placeholder="Name, ID or error"
        aria-label="Find a job or node"
        role="combobox"
        aria-expanded={results.length > 0}
        aria-controls="search-results"
        aria-activedescendant={results[selected] === undefined ? undefined : `search-${selected}`}
        value={text}
        onChange={({ target }) => {
          setText(target.value);
          setSelected(0);
        }}
        onKeyDown={handleKey}
        autoFocus
      />
      <ul id="search-results" role="listbox" aria-label="Results" className={styles.searchResults}>
        {results.map(({ href, mark, name, note }, i) => (
          <li
            key={href + name}
            id={`search-${i}`}
            role="option"
            aria-selected={i === selected}
            onClick={() => open(href)}
            onPointerMove={() => setSelected(i)}
          >
            {mark}
            <b>{name}</b>
            <span className={ui.quiet}>{note}</span>
          </li>
        ))}
      </ul>
      {results.length === 0 && <p className={ui.message}>No job or node matches.</p>}
    </Dialog>
  );
}

function useResults(text: string) {
  const nodes = useNodes({ name: `*${text.slice(0, 64)}*`, limit: nodesMax }, text !== '') ?? [];
  const { data } = useQuery({
    queryKey: ['find', text],
    queryFn: () => client.call('GET /v1/jobs?view=row', { limit: resultsMax, search: text }),
    placeholderData: keepPreviousData,
  });
  const found = text === '' ? [] : nodes.filter(({ name }) => name.toLowerCase().includes(text.toLowerCase()));
  return [
    ...found
      .slice(0, nodesMax)
      .map(({ name, state }) => ({ href: `#/nodes/${name}`, mark: null, name, note: `node, ${state}` })),
    ...(data?.rows ?? []).map(({ id, name, state }) => ({
      href: `#/jobs/${id}`,
      mark: <JobStateMark state={state} isShort />,
      name,
      note: id,
    })),
  ];
}
