import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { type KeyboardEvent, useEffect, useState } from 'react';
import { client, describeError } from '../api.js';
import { useNodeList, useNodes } from '../live/use-nodes.js';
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
  const [isEntered, setEntered] = useState(false);
  const settled = useSettled(text.trim(), typingMs);
  const { results, isLoaded, error } = useResults(settled);
  const isCurrent = isLoaded && settled === text.trim();
  const open = (href: string): void => {
    onClose();
    window.location.hash = href;
  };
  // Enter waits for the results of the text that the user has typed.
  const wanted = isEntered && isCurrent ? results[selected]?.href : undefined;
  useEffect(() => void (wanted !== undefined && open(wanted)));
  const handleKey = (event: KeyboardEvent): void => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (event.key === 'Enter') {
      // Otherwise the key would also press the button that gets the focus back.
      event.preventDefault();
      setEntered(true);
    }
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
          setEntered(false);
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
      {error !== null && <p className={ui.message}>{describeError(error)}</p>}
      {isCurrent && results.length === 0 && <p className={ui.message}>No job or node matches.</p>}
    </Dialog>
  );
}

function useResults(text: string) {
  const nodeQuery = { name: `*${text.slice(0, 64)}*`, limit: nodesMax };
  const nodes = useNodes(nodeQuery, text !== '') ?? [];
  const hasNodes = !useNodeList(nodeQuery, text !== '').isFetching;
  const { data, error, isFetching } = useQuery({
    queryKey: ['find', text],
    queryFn: () => client.call('GET /v1/jobs?view=row', { limit: resultsMax, search: text }),
    placeholderData: keepPreviousData,
  });
  const found = text === '' ? [] : nodes.filter(({ name }) => name.toLowerCase().includes(text.toLowerCase()));
  const results = [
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
  return { results, error, isLoaded: hasNodes && !isFetching && error === null };
}
