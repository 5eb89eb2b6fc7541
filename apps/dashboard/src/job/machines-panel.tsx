import type { JobView } from '@das/contracts';
import { useQuery } from '@tanstack/react-query';
import { client } from '../api.js';
import { hasEnded } from '../live/use-job.js';
import { Panel } from '../ui/panel.js';
import { DataTable } from '../ui/data-table.js';
import { describeCause, listMachineRows } from './describe-node-statistics.js';
import styles from './report.module.css';

/** Pause between two requests while the job runs (ms). The stream of a job does not contain its node statistics. */
const refreshMs = 3_000;

/** Shows what each machine has done, and why it has not done more. */
export function MachinesPanel({ job }: { readonly job: JobView }) {
  const { data } = useQuery({
    queryKey: ['node statistics', job.id],
    queryFn: () => client.call('GET /v1/jobs/{id}', { job: job.id }),
    enabled: !hasEnded(job),
    refetchInterval: refreshMs,
  });
  const { nodeStatistics, keptItems } = hasEnded(job) ? job : (data ?? job);
  if (nodeStatistics === undefined || nodeStatistics.machines.length === 0) return null;
  return (
    <Panel title="Machines">
      <DataTable label="The items of each machine" columns={['Machine', 'Items', 'Fetched']}>
        {listMachineRows(nodeStatistics, keptItems).map((cells) => (
          <tr key={cells[0]}>
            {cells.map((text, column) => (
              <td key={column}>{text}</td>
            ))}
          </tr>
        ))}
      </DataTable>
      {nodeStatistics.causes.length > 0 && (
        <ul className={styles.notes} aria-label="Why machines have not run items">
          {nodeStatistics.causes.map((cause, at) => (
            <li key={at}>{describeCause(cause, job.id)}</li>
          ))}
        </ul>
      )}
    </Panel>
  );
}
