import type { FailureGroup } from '@das/contracts';
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { client, toSessionUrl } from '../api.js';
import { formatNumber } from '../format.js';
import { Button, Failed, Loading } from '../ui/panel.js';
import ui from '../ui/ui.module.css';
import { DataTable, NumberingNote } from '../ui/data-table.js';
import styles from './job.module.css';
import { readLines } from '../live/read-lines.js';
import { toFailureCells } from '../result-table.js';

/** Maximum number of items in the table. The download contains all of them. */
const shownMax = 100;

const route = 'GET /v1/jobs/{id}/failures';

/** Lists the failed items of a group on request, and offers them as a download. */
export function FailedItems({ job, group }: { readonly job: string; readonly group: FailureGroup }) {
  const [isOpen, setOpen] = useState(false);
  const request = { job, group: group.id };
  const { data, error, refetch } = useQuery({
    // The number in the key loads the table again while it grows.
    queryKey: ['failed items', request, Math.min(group.items, shownMax + 1)],
    // The error follows the input, so the lines must be complete.
    queryFn: async () => readLines(await client.open(route, request), shownMax, Infinity),
    enabled: isOpen,
    placeholderData: keepPreviousData,
  });
  return (
    <>
      <div className={styles.actions}>
        <Button small aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          {isOpen ? 'Hide the items' : 'Show the items'}
        </Button>
        <a
          className={`${ui.button} ${ui.small}`}
          href={toSessionUrl(route, request)}
          download={`${job}-${group.id}.ndjson`}
        >
          Download the items
        </a>
      </div>
      <NumberingNote />
      {isOpen &&
        data === undefined &&
        (error === null ? <Loading /> : <Failed error={error} retry={() => void refetch()} />)}
      {isOpen && data !== undefined && (
        <DataTable label={`Failed items, from ${group.first.part}`} columns={['Item', 'Input', 'Error']}>
          {data.lines.map((line, row) => (
            <tr key={row}>
              {toFailureCells(line).map((cell, column) => (
                <td key={column}>{cell}</td>
              ))}
            </tr>
          ))}
        </DataTable>
      )}
      {isOpen && data?.isComplete === false && (
        <p className={ui.quiet}>
          These are the first {formatNumber(data.lines.length)}. The download contains all items.
        </p>
      )}
    </>
  );
}
