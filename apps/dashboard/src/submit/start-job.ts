import type { JobView, OptionField } from '@das/contracts';
import { client } from '../api.js';
import { type KeyHeader, submitOnce } from '../submit-once.js';
import { type Draft, type InputKind, listGridLines, toSpec } from './draft.js';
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
    const retry = draft.isOnlyFailed ? 'failed' : 'all';
    return sendJob({ ...spec, input: { job: draft.source.id, retry } }, header);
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
    const wait = `${trialWaitMs}ms`;
    if (input !== 'job' || draft.source === undefined) return submit({ spec, draft, input, files, header, wait });
    const items = new File([await readItems(draft.source, draft.isOnlyFailed)], 'items.ndjson');
    const { inputFiles } = await client.call('GET /v1/jobs/{id}', { job: draft.source.id });
    return sendFiles({ ...spec, input: { format: inputFiles === true ? 'files' : 'ndjson' } }, [items], header, wait);
  });
}

/** Returns a text that identifies the content of a submission. A repeated submission has the same text. */
const describeContent = (what: string, draft: Draft, input: InputKind, files: readonly File[]): string =>
  JSON.stringify([what, draft, input, files.map(({ name, size, lastModified }) => [name, size, lastModified])]);

/** Returns the first items of a job, or the first items that failed. */
async function readItems({ id }: NonNullable<Draft['source']>, isOnlyFailed: boolean): Promise<string> {
  const read = async (from: number, limit: number) =>
    (await client.open('GET /v1/jobs/{id}/items', { job: id, from, limit })).text();
  if (!isOnlyFailed) return read(0, trialItems);
  const failures = await client.open('GET /v1/jobs/{id}/failures', { job: id, items: true });
  const lines = (await failures.text()).trim().split('\n').slice(0, trialItems);
  // The list of failures does not contain the content of files, so each item is read by its number.
  const numbers = lines.flatMap((line) => (JSON.parse(line) as { item?: number }).item ?? []);
  return (await Promise.all(numbers.map((item) => read(item, 1)))).join('');
}

interface Submission {
  readonly spec: object;
  readonly draft: Draft;
  readonly input: InputKind;
  readonly files: readonly File[];
  readonly header: KeyHeader;
  readonly wait?: string;
}

async function submit({ spec, draft, input, files, header, wait }: Submission): Promise<JobView> {
  const withFormat = { ...spec, input: toInputFormat(draft.format) };
  if (input === 'lines') return sendFiles(withFormat, [new File([draft.lines], 'items.txt')], header, wait);
  if (input === 'files' && !draft.isEachFile) return sendFiles(withFormat, files, header, wait);
  if (input === 'grid') return sendJob({ ...spec, input: { grid: listGridLines(draft) } }, header, wait);
  const given =
    input === 'numbers'
      ? { input: { range: [Number(draft.from), Number(draft.to)] } }
      : input === 'files'
        ? { input: { files: await storeFiles(files) } }
        : {};
  return sendJob({ ...spec, ...given }, header, wait);
}

const sendJob = (upload: object, headers: KeyHeader, wait?: string): Promise<JobView> =>
  client.call('POST /v1/jobs', { wait }, { upload, headers });

/** Submits a job together with files. The lines or rows of the files are the items. */
async function sendFiles(spec: object, files: readonly File[], header: KeyHeader, wait?: string): Promise<JobView> {
  const body = new FormData();
  body.append('spec', JSON.stringify(spec));
  for (const file of files) body.append('input', file, file.name);
  return sendJob(body, header, wait);
}

/** Uploads files that are items. Returns references to the stored files. */
async function storeFiles(files: readonly File[]): Promise<object[]> {
  const stored: object[] = [];
  let next = 0;
  const storeNext = async (): Promise<void> => {
    for (let at = next++; at < files.length; at = next++) {
      const file = files[at] as File;
      const { sha256 } = await client.call('POST /v1/objects', {}, { upload: file });
      stored[at] = { name: file.name, modifiedMs: file.lastModified, object: sha256 };
    }
  };
  await Promise.all(Array.from({ length: uploadsMax }, storeNext));
  return stored;
}
