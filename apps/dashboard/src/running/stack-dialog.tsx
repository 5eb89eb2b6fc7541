import type { ItemStack, RunningDetail } from '@das/contracts';
import { useQuery } from '@tanstack/react-query';
import { client } from '../api.js';
import { formatShortTime } from '../format.js';
import { Dialog } from '../ui/dialog.js';
import { Button, Loading } from '../ui/panel.js';
import ui from '../ui/ui.module.css';
import styles from './running.module.css';

/** Returns the short name of a running item or step: `item 7`, `reduce`. */
export const formatName = ({ item, step }: RunningDetail): string => (item === undefined ? step : `item ${item + 1}`);

/** Shows where a running item is now. */
export function StackDialog({ running, onClose }: { readonly running: RunningDetail; readonly onClose: () => void }) {
  const { job, item, part, node } = running;
  const { data, error, refetch, isFetching } = useQuery({
    queryKey: ['stack', job, item, part, node],
    queryFn: () => client.call('GET /v1/jobs/{id}/stack', { job, item, part, node }),
    gcTime: 0,
    retry: false,
  });
  const title = `Stack of ${formatName(running)}`;
  return (
    <Dialog label={title} onClose={onClose}>
      <div className={`${ui.question} ${styles.stack}`}>
        <h2>{title}</h2>
        {error !== null && <p role="alert">{error.message}</p>}
        {data === undefined ? error === null && <Loading /> : <Stack found={data} />}
        <div className={ui.actions}>
          <Button disabled={isFetching} onClick={() => void refetch()}>
            Refresh
          </Button>
          <Button onClick={onClose} autoFocus>
            Close
          </Button>
        </div>
      </div>
    </Dialog>
  );
}

const Stack = ({ found: { node, ms, input, note, stack, processes } }: { readonly found: ItemStack }) => (
  <>
    <p className={ui.quiet}>
      On {node} for {formatShortTime(ms)}
      {input !== undefined && (
        <>
          , with <code>{input}</code>
        </>
      )}
    </p>
    {note !== undefined && <p>{note}</p>}
    {stack !== undefined && <pre tabIndex={0}>{stack}</pre>}
    {stack !== undefined && processes !== undefined && <p>Child processes:</p>}
    {processes !== undefined && <pre tabIndex={0}>{processes}</pre>}
  </>
);
