import { getMode } from '@das/contracts';
import { tryOr } from '@das/kernel';
import { useQuery } from '@tanstack/react-query';
import { useCallback, useEffect, useState } from 'react';
import { client, getSubmission, queries } from '../api.js';
import { parseExactJson } from '../exact-json.js';
import { hasEnded } from '../live/use-job.js';
import { type Draft, defaults, createDraft, withoutSecrets } from './draft.js';
import { firstDraft } from './examples.js';
import { fieldsQuery } from './fields-query.js';

const key = 'das-draft';

function load(): Draft {
  const saved = tryOr(() => parseExactJson(window.sessionStorage.getItem(key) ?? '{}') as Partial<Draft>, {});
  return { ...firstDraft, ...saved };
}

/**
 * Stores the draft in the browser, so that it survives a reload. The browser rejects a text that is too long. The page then works without
 * the stored draft.
 */
function save(draft: Draft): void {
  try {
    window.sessionStorage.setItem(key, JSON.stringify(withoutSecrets(draft)));
  } catch {
    window.sessionStorage.removeItem(key);
  }
}

/**
 * Returns the draft, which survives a reload, and the options that a job can have. If `from` is the ID of a job, the draft starts with the
 * submission of that job.
 */
export function useDraft(from: string | null) {
  const [draft, setDraft] = useState(load);
  useEffect(() => save(draft), [draft]);
  const fields = useQuery(fieldsQuery);
  const isNeeded = from !== null && draft.source?.id !== from;
  const { data, error, refetch } = useQuery({
    queryKey: ['submission', from],
    queryFn: async () => {
      const id = from ?? '';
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
    },
    enabled: isNeeded,
    gcTime: 0,
  });
  useEffect(() => {
    if (isNeeded && data !== undefined) setDraft(data);
  }, [isNeeded, data]);
  const change = useCallback((changes: Partial<Draft>) => setDraft((before) => ({ ...before, ...changes })), []);
  return {
    draft,
    change,
    // Undefined until the draft is complete.
    fields: isNeeded ? undefined : fields.data,
    error: fields.error ?? (isNeeded ? error : null),
    refetch: fields.isError ? fields.refetch : refetch,
  };
}
