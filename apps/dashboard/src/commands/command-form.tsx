import { useMutation } from '@tanstack/react-query';
import { type KeyboardEvent, type SyntheticEvent, useState } from 'react';
import { describeError } from '../api.js';
import { formatCount } from '../format.js';
import { useLive } from '../live/connection.js';
import { useNodes } from '../live/use-nodes.js';
import { Button } from '../ui/panel.js';
import ui from '../ui/ui.module.css';
import styles from './commands.module.css';
import { nameCharsMax, nodesMax, startCommand } from './use-commands.js';

/** These entries in the list of nodes are not names of nodes. They contain a space, so no node can have the same name. */
const anyNode = 'any node';
const eachNode = 'each node';

/** Starts a command. The arrow keys bring back earlier commands, as in a shell. */
export function CommandForm({ history }: { readonly history: readonly string[] }) {
  const [text, setText] = useState('');
  const [place, setPlace] = useState(anyNode);
  const [network, setNetwork] = useState(false);
  const recall = useRecall(history, setText);
  const isLost = useLive('connection')?.state === 'lost';
  const known = useNodes() ?? [];
  const nodes = known.filter(({ state }) => state === 'alive').map(({ name }) => name);
  // Each command names its node, which would lift a reservation.
  const open = known.filter(({ isReserved, isUnlisted }) => isReserved !== true && isUnlisted !== true);
  const each = open.filter(({ state }) => state === 'alive').map(({ name }) => name);
  const { mutate, isPending, error, data } = useMutation({
    mutationFn: startCommand,
    onSuccess: ({ id }) => {
      window.location.hash = `/commands/${id}`;
      setText('');
    },
  });
  const run = (event: SyntheticEvent): void => {
    event.preventDefault();
    recall.reset();
    const chosen = place === eachNode ? each : [place === anyNode ? undefined : place];
    const skipped = place === eachNode ? open.filter(({ state }) => state !== 'alive').map(({ name }) => name) : [];
    if (text.trim() !== '') mutate({ text: text.trim(), nodes: chosen, skipped, network });
  };
  return (
    <form className={styles.form} onSubmit={run}>
      <select
        className={ui.field}
        aria-label="Where it runs"
        value={place}
        onChange={({ target }) => setPlace(target.value)}
      >
        <option value={anyNode}>On any node</option>
        <option value={eachNode} disabled={each.length > nodesMax}>
          {each.length > nodesMax ? `On each node: das exec --each` : `On each node (${each.length})`}
        </option>
        {nodes.map((name) => (
          <option key={name} value={name}>
            On {name}
          </option>
        ))}
      </select>
      <label className={styles.prompt}>
        <span aria-hidden="true">$</span>
        <input
          className={ui.field}
          aria-label="Command"
          placeholder="df -h"
          value={text}
          onChange={({ target }) => setText(target.value)}
          onKeyDown={recall.handleKey}
          autoComplete="off"
          autoCapitalize="off"
          spellCheck={false}
          autoFocus
        />
      </label>
      <label className={styles.check}>
        <input type="checkbox" checked={network} onChange={({ target }) => setNetwork(target.checked)} />
        Network access
      </label>
      <Button type="submit" disabled={isPending || isLost}>
        Run
      </Button>
      <Problems error={error} rejected={data?.rejected ?? []} />
    </form>
  );
}

/** Shows the error if a command started on no node. Otherwise lists the nodes on which the command did not start. */
function Problems({ error, rejected }: { readonly error: Error | null; readonly rejected: readonly string[] }) {
  if (error === null && rejected.length === 0) return null;
  return (
    <div role="alert" className={ui.failed}>
      {error !== null && <p>{describeError(error)}</p>}
      {rejected.length > 0 && <p>The command did not start on {formatCount(rejected.length, 'node')}:</p>}
      <ul>
        {rejected.map((text) => (
          <li key={text}>{text}</li>
        ))}
      </ul>
    </div>
  );
}

function useRecall(history: readonly string[], setText: (text: string) => void) {
  const [at, setAt] = useState(-1);
  const known = [...new Set(history)].filter((text) => text.length < nameCharsMax);
  const handleKey = (event: KeyboardEvent): void => {
    const step = { ArrowUp: 1, ArrowDown: -1 }[event.key];
    if (step === undefined) return;
    event.preventDefault();
    const next = Math.min(known.length - 1, Math.max(-1, at + step));
    setAt(next);
    setText(known[next] ?? '');
  };
  return { handleKey, reset: () => setAt(-1) };
}
