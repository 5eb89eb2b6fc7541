/* The journals and the records of an ended job can have items that the cluster lacks (ADR 26). */
import { isUtf8 } from 'node:buffer';
import {
  type JobView,
  type OutputBytes,
  type Ranges,
  type SeriesJob,
  describeInterrupted,
  describeUncertain,
  describeUnflushed,
  isJobEnded,
  mergeRanges,
  seriesEntriesMax,
} from '@das/contracts';
import {
  type EndRecord,
  type LocalJobRecord,
  type ManifestFolder,
  readRecordedItems,
  takeOverJournals,
  findChangedInputs,
  readInputStamp,
  readMachineFingerprint,
} from '@das/local-workspaces';
import { findJob } from './abandoned-jobs.js';
import { findInterruptions } from './interruptions.js';
import type { MemberContext } from './members.js';
import { formatNames } from './names.js';
import { completeFlush, readUnflushed } from './unflushed.js';

const shownPathsMax = 20;

/** Returns whether the nodes write journals for a job. */
export const hasJournals = ({ code }: LocalJobRecord): boolean =>
  code.command !== undefined && code.command.once !== true;

/** Reads what the journals and the intents of an ended job add to its stored results. */
async function readLeftovers(manifests: ManifestFolder, id: string, localRecord: LocalJobRecord, items: number) {
  const intents = await manifests.getIntents(id).readAll();
  const place = await readMachineFingerprint('/');
  const isNeeded = hasJournals(localRecord) && localRecord.ending?.isComplete !== true;
  const none = { journals: [], boot: place.boot, isLost: false };
  const findings = isNeeded ? await takeOverJournals(manifests.getJournals(id), place.boot) : none;
  return findInterruptions({ findings, intents, place, items }, readInputStamp);
}

/** Returns a note for each interrupted item of an ended job of this user. @throws file system errors. */
export async function listInterrupted(
  manifests: ManifestFolder,
  { workspace, state, items }: JobView,
): Promise<string[]> {
  const localRecord =
    workspace !== undefined && isJobEnded(state) ? await manifests.readLocalRecord(workspace) : undefined;
  if (localRecord === undefined) return [];
  const { interrupted, uncertain, unflushed } =
    state === 'succeeded'
      ? { interrupted: [], uncertain: [], unflushed: await readUnflushed(manifests, workspace!) }
      : await readLeftovers(manifests, workspace!, localRecord, items.total);
  return [
    ...interrupted.map(({ item, text }) => describeInterrupted(item, text, false)),
    ...(uncertain.length === 0 ? [] : [describeUncertain(uncertain, false)]),
    ...(unflushed.length === 0 ? [] : [describeUnflushed(unflushed, false)]),
  ];
}

/** Names the files because of which these items are in doubt. @throws file system errors. */
export async function describeChangedInputs(manifests: ManifestFolder, id: string, inDoubt: Ranges): Promise<string> {
  const changed = findChangedInputs(await manifests.getIntents(id).readAll(), inDoubt, readInputStamp);
  const paths = [...new Set(changed.map(([, path]) => path))].sort();
  return `these inputs of interrupted items are missing or have changed, so check their outputs: ${formatNames(paths, shownPathsMax)}`;
}

/**
 * Returns the fields with which the cluster completes an ended job. `lines` are the uploaded results.
 * @throws file system errors, and the errors of requests.
 */
export async function sendLeftovers(
  own: MemberContext,
  id: string,
  localRecord: LocalJobRecord & { readonly job: string },
): Promise<Omit<SeriesJob, 'job'> & { readonly lines: readonly string[] }> {
  await completeFlush(own, id);
  if (localRecord.ending?.isComplete === true && (await readUnflushed(own.manifests, id)).length === 0)
    return { lines: [] };
  const { finished, interrupted, uncertain, unflushed, inDoubt } = await readLeftovers(
    own.manifests,
    id,
    localRecord,
    Number.MAX_SAFE_INTEGER,
  );
  const isJson = finished.length > 0 && (await findJob(own, localRecord.job))?.outputFormat === 'json';
  const recorded = await readRecordedItems(await own.manifests.getRecords(id).list());
  const lines = [
    ...recorded.results.map(({ item, json }) => `{"item":${item},"value":${json}}`),
    ...finished.flatMap((record) => formatEnd(record, isJson, localRecord.grants.variables.length > 0)),
  ];
  const ranges = mergeRanges([...uncertain, ...recorded.uncertain]);
  return {
    lines,
    ...(lines.length > 0 && {
      finished: await own.upload(Buffer.concat(lines.map((line) => Buffer.from(`${line}\n`)))),
    }),
    ...(interrupted.length > 0 && { interrupted: interrupted.slice(0, seriesEntriesMax) }),
    ...(ranges.length > 0 && { uncertain: ranges }),
    ...(unflushed.length > 0 && { unflushed }),
    ...(inDoubt.length > 0 && { inDoubt }),
    ...(own.manifests.getGrants(id).read('begun').values.length > 0 && { hasBegunRemotely: true }),
  };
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
