/* The journals and the records of an ended job can have items that the cluster lacks (ADR 121). */
import { isUtf8 } from 'node:buffer';
import { createHash } from 'node:crypto';
import {
  type JobView,
  type OutputBytes,
  type SeriesJob,
  describeInterrupted,
  describeUncertain,
  isJobEnded,
  seriesEntriesMax,
} from '@das/contracts';
import { type EndRecord, findLeftovers, readRecordedItems, takeOverJournals } from '@das/execution';
import { type JobNote, type ProofFolder, readPlace } from '@das/workspace';
import { uploadObject } from '../../client/upload-object.js';
import { type OwnJobs, findJob } from './abandoned-jobs.js';

/** Returns whether the nodes write journals for a job. */
export const hasJournals = ({ code }: JobNote): boolean => code.command !== undefined && code.command.once !== true;

async function readJournals(proofs: ProofFolder, id: string, items: number) {
  const found = await takeOverJournals(proofs.getJournals(id), (await readPlace('/')).boot);
  const { finished, interrupted, uncertain } = findLeftovers(found, items);
  return {
    finished,
    interrupted: [...new Map(interrupted.map(({ item, text }) => [item, { item, text }])).values()].sort(
      (one, other) => one.item - other.item,
    ),
    uncertain: uncertain.flatMap((found) => found.items).sort((one, other) => one.from - other.from),
  };
}

/** Returns a note for each interrupted item of an ended job of this user. @throws file system errors. */
export async function listInterrupted(proofs: ProofFolder, { workspace, state, items }: JobView): Promise<string[]> {
  const note =
    workspace !== undefined && isJobEnded(state) && state !== 'succeeded'
      ? await proofs.readNote(workspace)
      : undefined;
  if (note === undefined || !hasJournals(note)) return [];
  const { interrupted, uncertain } = await readJournals(proofs, workspace!, items.total);
  const named = interrupted.map(({ item, text }) => describeInterrupted(item, text, false));
  return uncertain.length === 0 ? named : [...named, describeUncertain(uncertain, false)];
}

/**
 * Returns the fields with which the cluster completes an ended job. `lines` are the uploaded results.
 * @throws file system errors, and the errors of requests.
 */
export async function sendLeftovers(
  own: OwnJobs,
  id: string,
  note: JobNote & { readonly job: string },
): Promise<Omit<SeriesJob, 'job'> & { readonly lines: readonly string[] }> {
  const found = hasJournals(note) ? await readJournals(own.proofs, id, Number.MAX_SAFE_INTEGER) : undefined;
  const { finished = [], interrupted = [], uncertain = [] } = found ?? {};
  const isJson = finished.length > 0 && (await findJob(own, note.job))?.outputFormat === 'json';
  const recorded = await readRecordedItems(await own.proofs.getRecords(id).list());
  const lines = [
    ...recorded.results.map(({ item, json }) => `{"item":${item},"value":${json}}`),
    ...finished.flatMap((record) => formatEnd(record, isJson, note.grants.variables.length > 0)),
  ];
  const ranges = [...uncertain, ...recorded.uncertain].slice(0, seriesEntriesMax);
  return {
    lines,
    ...(lines.length > 0 && {
      finished: await upload(own, Buffer.concat(lines.map((line) => Buffer.from(`${line}\n`)))),
    }),
    ...(interrupted.length > 0 && { interrupted: interrupted.slice(0, seriesEntriesMax) }),
    ...(ranges.length > 0 && { uncertain: ranges }),
    ...(own.proofs.getGrants(id).read('begun').values.length > 0 && { hasBegunOnCopy: true }),
  };
}

/** Returns the digest of the new object. @throws the errors of requests. */
export async function upload(
  { client, signal = new AbortController().signal }: OwnJobs,
  content: Buffer,
): Promise<string> {
  const sha256 = createHash('sha256').update(content).digest('hex');
  await uploadObject(client, { content, sha256, bytes: content.length }, signal);
  return sha256;
}

/** Only a node can hide the values of `--env` in standard error. So with `hasSecrets`, that stream stays on this machine. */
function formatEnd({ end: item, isFailure, result }: EndRecord, isJson: boolean, hasSecrets: boolean): string[] {
  const [stdout, stderr] = [result.stdout, hasSecrets ? '' : result.stderr].map(toOutputBytes);
  const failure = { code: 'COMMAND_FAILED', message: 'the command has failed' };
  if (isFailure === true)
    return [JSON.stringify({ item, error: { ...failure, output: { stdout, stderr, ...result.failure?.ending } } })];
  if (!isJson) return [JSON.stringify({ item, value: { stdout, stderr, ...result.ending } })];
  // The worker has checked that the text is JSON, in which a line end can only be white space.
  return typeof stdout === 'string' ? [`{"item":${item},"value":${stdout.replaceAll(/[\r\n]/g, ' ').trim()}}`] : [];
}

function toOutputBytes(base64 = ''): OutputBytes {
  const bytes = Buffer.from(base64, 'base64');
  return isUtf8(bytes) ? bytes.toString() : { $bytes: bytes.length, base64 };
}
