import type { Change, JobRow } from '@das/contracts';

/** Converts jobs to entries in the list of recent changes: the end of a job, or its submission if the job has not ended. */
export function toJobChanges(rows: readonly JobRow[]): Change[] {
  return rows.map((row) => {
    const { id: job, name, state, createdAt, wallMs = 0, summary } = row;
    if (state === 'running' || state === 'waiting')
      return { at: createdAt, kind: 'note', what: `${name} submitted`, more: countItems(row), job };
    const at = createdAt + wallMs;
    if (state === 'succeeded') return { at, kind: 'good', what: `${name} succeeded`, more: countItems(row), job };
    return { at, kind: state === 'failed' ? 'bad' : 'note', what: `${name} ${state}`, more: summary, job };
  });
}

function countItems({ items }: JobRow): string {
  if (items === undefined) return 'its items are being created';
  return items === 0 ? 'it has no items' : `${items.toLocaleString('en')} ${items === 1 ? 'item' : 'items'}`;
}
