import type { JobView, OptionField } from '@das/contracts';
import { client, queries } from '../api.js';
import { type KeyHeader, submitOnce } from '../submit-once.js';
import { checkUnchanged, getFilePath, packIncluded } from './included-files.js';
import { type Draft, type InputKind, listGridLines, toCode, toInputKind, toSpec } from './draft.js';
import { listMissing } from './draft-changes.js';
import { toInputFormat } from './input-format.js';
import { hasText, toPreviewQuery } from './input-preview.js';
import { inspect } from './inspection.js';
import { selectParams } from './params.js';
import { updateDraft } from './use-draft.js';

/** Number of items that a sample runs. */
export const sampleItems = 10;
/** The node responds to the submission of a sample when the sample has ended, but at the latest after this time (ms). */
const sampleWaitMs = 3_000;
/** Number of files that are uploaded at the same time. */
const uploadsMax = 4;

/** Everything that the user has entered and selected. */
interface Form {
  readonly draft: Draft;
  readonly fields: Fields;
  readonly input: InputKind;
}
type Fields = readonly OptionField[];

/** The field `input` of a submission, and the files whose lines or rows are the items. */
interface Items {
  readonly input?: object;
  readonly parts?: readonly File[];
}

/**
 * Calls `start` with the input and the parameters that the script needs. The user may submit before the form has checked the script.
 * @throws the errors of `start`; Error with a message for the user if files or variables are missing, or if a file has changed.
 */
async function withForm(draft: Draft, fields: Fields, start: (form: Form) => Promise<JobView>): Promise<JobView> {
  const { functions, params: schema } = (await inspect(draft)) ?? {};
  const input = toInputKind(draft, functions);
  if (listMissing(draft, input).length > 0)
    throw new Error('Nothing was submitted, because files or variables are missing.');
  if (input === 'files' && draft.files.length === 0) throw new Error('Choose at least one file as the input.');
  await checkHasItems({ draft, fields, input });
  try {
    return await start({ draft: { ...draft, params: selectParams(draft, schema) }, fields, input });
  } catch (error) {
    // The browser reports a changed file like a lost connection.
    await checkUnchanged([...(input === 'files' ? draft.files : []), ...draft.included]);
    throw error;
  }
}

/** A job without items would succeed, and hide the mistake. @throws Error with a message for the user. */
async function checkHasItems({ draft, fields, input }: Form): Promise<void> {
  if (input === 'numbers' && Number(draft.from) >= Number(draft.to))
    throw new Error(
      `There are no numbers from ${draft.from} to ${draft.to}. The end must be larger than the first number.`,
    );
  if (!hasText(draft, input)) return;
  // The submission reports any other problem.
  const preview = await queries.fetchQuery(toPreviewQuery(draft, fields)).catch(() => undefined);
  if (preview?.items.length === 0)
    throw new Error('Nothing was submitted, because the input is empty or has only the names of its columns.');
}

/**
 * Submits a job with its input. If the call is repeated after an error, also after a reload, the cluster still creates only one job.
 * @throws RequestError; Error with a message for the user if the form is incomplete, or if the files cannot be sent.
 */
export async function startJob(draft: Draft, fields: Fields): Promise<JobView> {
  const { source, isOnlyFailed } = draft;
  const place = { key: draft.key, keep: (key?: string) => updateDraft((before) => ({ ...before, key })) };
  const job = await withForm(draft, fields, (form) =>
    submitOnce(place, async (header) => {
      if (form.input !== 'job' || source === undefined) return send(form, await prepareItems(form), header);
      return send(form, { input: { job: source.id, retry: isOnlyFailed ? 'failed' : 'all' } }, header);
    }),
  );
  // Each change creates a new list. So changes that the user has made in the meantime still count as not submitted.
  await updateDraft((before) => (before.edited === draft.edited ? { ...before, edited: [] } : before));
  return job;
}

/**
 * Runs the first items as a sample, without the delay of the job. Resolves when the sample has ended, or after {@link sampleWaitMs} if it is still running.
 * @throws the errors of {@link startJob}.
 */
export function startSample(draft: Draft, fields: Fields): Promise<JobView> {
  const { source, isOnlyFailed } = draft;
  return withForm(draft, fields, (form) =>
    submitOnce({ key: undefined, keep: () => undefined }, async (header) => {
      if (form.input !== 'job' || source === undefined) return send(form, await prepareItems(form), header, true);
      const parts = [new File([await readItems(source, isOnlyFailed)], 'items.ndjson')];
      const { inputFiles } = await client.call('GET /v1/jobs/{id}', { job: source.id });
      return send(form, { input: { format: inputFiles === true ? 'files' : 'ndjson' }, parts }, header, true);
    }),
  );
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
async function prepareItems({ draft, input }: Form): Promise<Items> {
  const { files } = draft;
  if (input === 'grid') return { input: { grid: listGridLines(draft) } };
  if (input === 'numbers') return { input: { range: [Number(draft.from), Number(draft.to)] } };
  if (input !== 'lines' && input !== 'files') return {};
  if (input === 'files' && draft.isEachFile) return { input: { files: await storeFiles(files) } };
  const parts = input === 'lines' ? [new File([draft.lines], 'items.txt')] : files;
  return { input: toInputFormat(draft.format), parts };
}

async function send(form: Form, { input, parts }: Items, headers: KeyHeader, isSample = false): Promise<JobView> {
  const { draft, fields } = form;
  const { included } = draft;
  const packed = included.length > 0 && (await packIncluded(draft, toCode(draft).code, included));
  // The node validates the submission.
  const spec: object = {
    ...toSpec(draft, fields),
    ...(packed && { code: packed.code }),
    ...(isSample && { sample: sampleItems, delayMs: undefined, startAt: undefined }),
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
