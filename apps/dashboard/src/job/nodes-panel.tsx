import type { JobView } from '@das/contracts';
import { useQuery } from '@tanstack/react-query';
import { client } from '../api.js';
import { hasEnded } from '../live/use-job.js';
import { Panel } from '../ui/panel.js';
import { DataTable } from './data-table.js';
import { toParticipantCells } from './describe-job.js';

/** Pause between two requests while the job runs (ms). The stream of a job does not contain its nodes. */
const refreshMs = 3_000;

/** Shows how each node takes part in a job that runs in the environment of its submitter. */
export function NodesPanel({ job }: { readonly job: JobView }) {
  const { data } = useQuery({
    queryKey: ['job nodes', job.id],
    queryFn: () => client.call('GET /v1/jobs/{id}', { job: job.id }),
    enabled: !hasEnded(job),
    refetchInterval: refreshMs,
  });
  const { nodes = [] } = hasEnded(job) ? job : (data ?? job);
  if (nodes.length === 0) return null;
  return (
    <Panel title="Nodes">
      <DataTable label="How the nodes take part" columns={['Node', 'Items', 'Fetched', 'Takes part']}>
        {nodes.map((one) => (
          <tr key={one.node}>
            {toParticipantCells(one).map((text, column) => (
              <td key={column}>{text}</td>
            ))}
          </tr>
        ))}
      </DataTable>
    </Panel>
  );
}
