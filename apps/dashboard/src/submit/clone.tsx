import { getMode } from '@das/contracts';
import { useQuery } from '@tanstack/react-query';
import { useEffect } from 'react';
import { client, getSubmission, queries } from '../api.js';
import { hasEnded } from '../live/use-job.js';
import { replaceQuery } from '../route.js';
import { Failed, Loading } from '../ui/panel.js';
import { Question } from '../ui/question.js';
import { type Draft, createDraft, defaults } from './draft.js';
import { fieldsQuery } from './fields-query.js';
import { updateDraft } from './use-draft.js';

async function readClone(id: string): Promise<Draft> {
  const [submission, job] = await Promise.all([getSubmission(id), client.call('GET /v1/jobs/{id}', { job: id })]);
  const isOpen = !hasEnded(job);
  const source = {
    id: job.id,
    name: job.name,
    failed: isOpen ? 0 : job.items.failed,
    isWorkspaceJob: getMode(job) === 'workspace',
  };
  const copy = createDraft(submission, await queries.ensureQueryData(fieldsQuery), source);
  // The items of another job can be used only after that job has ended. If it is still running and its script does not need these
  // items, the draft gets the default input.
  return isOpen && (job.functions.split || !job.functions.map) ? { ...copy, input: defaults.input } : copy;
}

/** Shows the form. The address no longer names the job, so that a reload or Back does not replace the draft again. */
function finish(clone?: Draft): void {
  if (clone !== undefined) void updateDraft(() => clone);
  replaceQuery({ from: '' });
}

/** Replaces the draft with the submission of a job. Asks first if the draft has changes. */
export function Clone({ id, draft }: { readonly id: string; readonly draft: Draft }) {
  const { data, error, refetch } = useQuery({ queryKey: ['clone', id], queryFn: () => readClone(id), gcTime: 0 });
  const isEdited = draft.edited.length > 0;
  useEffect(() => void (data !== undefined && !isEdited && finish(data)), [data, isEdited]);
  if (error !== null) return <Failed error={error} retry={() => void refetch()} />;
  if (data === undefined || !isEdited) return <Loading />;
  return (
    <ReplaceQuestion what={`the job ${data.source?.name ?? id}`} onNo={() => finish()} onYes={() => finish(data)} />
  );
}

interface ReplaceProps {
  /** What would replace the work of the user. */
  readonly what: string;
  readonly onNo: () => void;
  readonly onYes: () => void;
}

export const ReplaceQuestion = ({ what, ...answers }: ReplaceProps) => (
  <Question title={`Open ${what}`} no="Keep my changes" yes="Replace them" {...answers}>
    <p>This replaces changes in the form that you have not submitted.</p>
  </Question>
);
