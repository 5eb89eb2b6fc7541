import type { JobView, OptionField } from '@das/contracts';
import { client } from '../api.js';
import { type KeyHeader, submitOnce } from '../submit-once.js';
import { getFilePath, packIncluded } from './included-files.js';
import { type Draft, type InputKind, listGridLines, toCode, toSpec } from './draft.js';
import { toInputFormat } from './input-format.js';

/** Number of items that a sample runs. */
export const sampleItems = 10;
/** The node responds to the submission of a sample when the sample has ended, but at the latest after this time (ms). */
const sampleWaitMs = 3_000;
/** Number of files that are uploaded at the same time. */
const uploadsMax = 4;

/** Everything that the user has entered and selected. */
interface Form {
  readonly draft: Draft;
  readonly fields: readonly OptionField[];
  readonly input: InputKind;
  readonly files: readonly File[];
  readonly included: readonly File[];
}

/** The field `input` of a submission, and the files whose lines or rows are the items. */
interface Items {
  readonly input?: object;
  readonly parts?: readonly File[];
}

/**
 * Submits a job with its input. If the call is repeated after an error, the cluster still creates only one job.
 * @throws RequestError; Error if the files cannot be included.
 */
export function startJob(form: Form): Promise<JobView> {
  const { source, isOnlyFailed } = form.draft;
  return submitOnce(describeContent('job', form), async (header) => {
    if (form.input !== 'job' || source === undefined) return send(form, await prepareItems(form), header);
    return send(form, { input: { job: source.id, retry: isOnlyFailed ? 'failed' : 'all' } }, header);
  });
}

/**
 * Runs the first items as a sample. Resolves when the sample has ended, or after {@link sampleWaitMs} if it is still running.
 * @throws the errors of {@link startJob}.
 */
export function startSample(form: Form): Promise<JobView> {
  const { source, isOnlyFailed } = form.draft;
  return submitOnce(describeContent('sample', form), async (header) => {
    if (form.input !== 'job' || source === undefined) return send(form, await prepareItems(form), header, true);
    const parts = [new File([await readItems(source, isOnlyFailed)], 'items.ndjson')];
    const { inputFiles } = await client.call('GET /v1/jobs/{id}', { job: source.id });
    return send(form, { input: { format: inputFiles === true ? 'files' : 'ndjson' }, parts }, header, true);
  });
}

/** Returns a text that identifies the content of a submission. A repeated submission has the same text. */
function describeContent(what: string, { draft, input, files, included }: Form): string {
  const lists = [files, included];
  const described = lists.map((list) => list.map((file) => [getFilePath(file), file.size, file.lastModified]));
  return JSON.stringify([what, draft, input, described]);
}

/** Returns the first items of a job, or the first items that failed. */
async function readItems({ id }: NonNullable<Draft['source']>, isOnlyFailed: boolean): Promise<string> {
  const read = async (from: number, limit: number) =>
    (await client.open('GET /v1/jobs/{id}/items', { job: id, from, limit })).text();
  if (!isOnlyFailed) return read(0, sampleItems);
  const failures = await client.open('GET /v1/jobs/{id}/failures', { job: id, items: true });
  const lines = (await failures.text()).trim().split('\n').slice(0, sampleItems);
  // The list of failures does not contain the content of files, so each item is read by its number.
  const numbers = lines.flatMap((line) => (JSON.parse(line) as { item?: number }).item ?? []);
  return (await Promise.all(numbers.map((item) => read(item, 1)))).join('');
}

/** Uploads the files that are items. */
async function prepareItems({ draft, input, files }: Form): Promise<Items> {
  if (input === 'grid') return { input: { grid: listGridLines(draft) } };
  if (input === 'numbers') return { input: { range: [Number(draft.from), Number(draft.to)] } };
  if (input !== 'lines' && input !== 'files') return {};
  if (input === 'files' && draft.isEachFile) return { input: { files: await storeFiles(files) } };
  const parts = input === 'lines' ? [new File([draft.lines], 'items.txt')] : files;
  return { input: toInputFormat(draft.format), parts };
}

async function send(form: Form, { input, parts }: Items, headers: KeyHeader, isSample = false): Promise<JobView> {
  const { draft, fields, included } = form;
  const packed = included.length > 0 && (await packIncluded(draft, toCode(draft).code, included));
  // The node validates the submission.
  const spec: object = {
    ...toSpec(draft, fields),
    ...(packed && { code: packed.code }),
    ...(isSample && { sample: sampleItems }),
    input,
  };
  const body = new FormData();
  body.append('spec', JSON.stringify(spec));
  if (packed) body.append('code', packed.archive, draft.filename);
  for (const file of parts ?? []) body.append('input', file, file.name);
  const upload = packed || parts !== undefined ? body : spec;
  return client.call('POST /v1/jobs', { wait: isSample ? `${sampleWaitMs}ms` : undefined }, { upload, headers });
}

/** Uploads files. Returns references to the stored files. */
async function storeFiles(files: readonly File[]): Promise<object[]> {
  const stored: object[] = [];
  let next = 0;
  const storeNext = async (): Promise<void> => {
    for (let at = next++; at < files.length; at = next++) {
      const file = files[at] as File;
      const { sha256 } = await client.call('POST /v1/objects', {}, { upload: file });
      stored[at] = { name: getFilePath(file), modifiedMs: file.lastModified, object: sha256 };
    }
  };
  await Promise.all(Array.from({ length: uploadsMax }, storeNext));
  return stored;
}
