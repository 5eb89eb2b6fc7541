import type { JobView, OptionField } from '@das/contracts';
import { get, post, send } from '../api.js';
import { type KeyHeader, submitOnce } from '../submit-once.js';
import { type Draft, type InputKind, toSpec } from './draft.js';
import { toInputFormat } from './input-format.js';

/** Number of items that a trial runs. */
export const trialItems = 10;
/** The node responds to the submission of a trial when the trial has ended, but at the latest after this time (ms). */
const trialWaitMs = 3_000;
/** Number of files that are uploaded at the same time. */
const uploadsMax = 4;

/** Submits a job with its input. If the call is repeated after an error, the cluster still creates only one job. @throws RequestError. */
export function startJob(
  draft: Draft,
  fields: readonly OptionField[],
  input: InputKind,
  files: readonly File[],
): Promise<JobView> {
  return submitOnce(describeContent('job', draft, input, files), async (header) => {
    const spec = toSpec(draft, fields);
    if (input !== 'job' || draft.source === undefined) return submit({ spec, draft, input, files, header });
    const body = { ...spec, input: { job: draft.source.id, retry: draft.isOnlyFailed ? 'failed' : 'all' } };
    return (await (await post('v1/jobs', body, header)).json()) as JobView;
  });
}

/**
 * Runs the first items as a trial. Resolves when the trial has ended, or after {@link trialWaitMs} if it is still running.
 * @throws RequestError.
 */
export function startTrial(
  draft: Draft,
  fields: readonly OptionField[],
  input: InputKind,
  files: readonly File[],
): Promise<JobView> {
  return submitOnce(describeContent('trial', draft, input, files), async (header) => {
    const spec = { ...toSpec(draft, fields), sample: trialItems };
    const query = `?wait=${trialWaitMs}ms`;
    if (input !== 'job' || draft.source === undefined) return submit({ spec, draft, input, files, header, query });
    const items = new File([await readItems(draft.source, draft.isOnlyFailed)], 'items.ndjson');
    const { inputFiles } = await get<JobView>(`v1/jobs/${draft.source.id}`);
    return sendFiles({ ...spec, input: { format: inputFiles === true ? 'files' : 'ndjson' } }, [items], header, query);
  });
}

/** Returns a text that identifies the content of a submission. A repeated submission has the same text. */
const describeContent = (what: string, draft: Draft, input: InputKind, files: readonly File[]): string =>
  JSON.stringify([what, draft, input, files.map(({ name, size, lastModified }) => [name, size, lastModified])]);

/** Returns the first items of a job, or the first items that failed. */
async function readItems({ id }: NonNullable<Draft['source']>, isOnlyFailed: boolean): Promise<string> {
  if (!isOnlyFailed) return (await send(`v1/jobs/${id}/items?limit=${trialItems}`)).text();
  const lines = (await (await send(`v1/jobs/${id}/failures?items`)).text()).trim().split('\n').slice(0, trialItems);
  // The list of failures does not contain the content of files, so each item is read by its number.
  const numbers = lines.flatMap((line) => (JSON.parse(line) as { item?: number }).item ?? []);
  const read = async (item: number) => (await send(`v1/jobs/${id}/items?from=${item}&limit=1`)).text();
  return (await Promise.all(numbers.map(read))).join('');
}

interface Submission {
  readonly spec: object;
  readonly draft: Draft;
  readonly input: InputKind;
  readonly files: readonly File[];
  readonly header: KeyHeader;
  readonly query?: string;
}

async function submit({ spec, draft, input, files, header, query = '' }: Submission): Promise<JobView> {
  const withFormat = { ...spec, input: toInputFormat(draft.format) };
  if (input === 'lines') return sendFiles(withFormat, [new File([draft.lines], 'items.txt')], header, query);
  if (input === 'files' && !draft.isEachFile) return sendFiles(withFormat, files, header, query);
  const given =
    input === 'numbers'
      ? { input: { range: [Number(draft.from), Number(draft.to)] } }
      : input === 'files'
        ? { input: { files: await storeFiles(files) } }
        : {};
  return (await (await post(`v1/jobs${query}`, { ...spec, ...given }, header)).json()) as JobView;
}

/** Submits a job together with files. The lines or rows of the files are the items. */
async function sendFiles(spec: object, files: readonly File[], header: KeyHeader, query = ''): Promise<JobView> {
  const body = new FormData();
  body.append('spec', JSON.stringify(spec));
  for (const file of files) body.append('input', file, file.name);
  return (await (await send(`v1/jobs${query}`, { method: 'POST', body, headers: header })).json()) as JobView;
}

/** Uploads files that are items. Returns references to the stored files. */
async function storeFiles(files: readonly File[]): Promise<object[]> {
  const stored: object[] = [];
  let next = 0;
  const storeNext = async (): Promise<void> => {
    for (let at = next++; at < files.length; at = next++) {
      const file = files[at] as File;
      const headers = { 'content-type': 'application/octet-stream' };
      const response = await send('v1/objects', { method: 'POST', body: file, headers });
      const { sha256 } = (await response.json()) as { sha256: string };
      stored[at] = { name: file.name, modifiedMs: file.lastModified, object: sha256 };
    }
  };
  await Promise.all(Array.from({ length: uploadsMax }, storeNext));
  return stored;
}
