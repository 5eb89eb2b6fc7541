import {
  type JobView,
  type Repeated,
  type Submission,
  describePart,
  describeRepeated,
  describeWaiting,
  getOption,
  getOptionName,
  isJobEnded,
  inDoubtFailure,
  isOutdated,
  nameItem,
  optionFields,
  optionUnits,
} from '@das/contracts';
import {
  formatBytes,
  formatDuration,
  formatShellWords,
  markSender,
  toOneLine,
  formatCount,
  formatNumber,
} from '@das/kernel';
import { formatChangeable } from '../core/changes.js';
import { toTerminalText } from '../core/format.js';
import { formatShares, listMachineLines, listShares, nameNode } from '../core/status/share-lines.js';
import { describeRunningItem } from './stall-watch.js';
import { formatSandboxHint } from './sandbox-hint.js';

/** Returns the lines that report the outcome of a job on standard error. `isHere`: the job was submitted from this machine. `remark` describes its items. */
export function formatOutcome(job: JobView, isHere = false, remark = '', skippedFailures = 0): string[] {
  const { failed, total } = job.items;
  // For the cluster, a failed item that a job log has skipped is done.
  const committed = job.items.committed - skippedFailures;
  const skipped =
    skippedFailures === 0
      ? ''
      : `; skipped ${formatCount(skippedFailures, 'failed item')}, which --resume-failed runs again`;
  const state = job.state === 'succeeded' && skippedFailures > 0 ? 'ended' : job.state;
  const took = job.wallMs === undefined ? '' : ` in ${formatDuration(job.wallMs)}`;
  const remarks = `${skipped}${job.repeated ? `; ${formatRepeated(job.id, job.repeated)}` : ''}`;
  const shares = formatShares(job, isHere);
  const done =
    committed > 0 && listShares(job, isHere).length > 0 ? `; ${formatCount(committed, 'item')} succeeded${shares}` : '';
  if (job.state === 'failed')
    return [
      `error: job ${job.id} failed${took}${done}${remarks}`,
      ...formatFailure(job, isHere),
      ...formatSandboxHint(job),
      ...formatSandboxWarning(job),
    ];
  const lost = failed > 0 ? ` succeeded, ${formatNumber(failed)} failed` : '';
  const count =
    job.state === 'cancelled'
      ? `${formatNumber(committed)} of ${formatCount(total, 'item')}`
      : formatCount(committed, 'item');
  const items = hasItems(job) ? `: ${count}${lost}${remark}${shares}` : '';
  return [`job ${job.id} ${state}${took}${items}${remarks}`, ...formatSandboxWarning(job)];
}

const formatRepeated = (id: string, repeated: Repeated): string =>
  `${describeRepeated(repeated)}; see das job repeats ${id}`;

/** Returns the most likely next steps after a failed job, at most two. */
export function formatNextSteps(job: JobView, outputDir = 'DIR'): string[] {
  const { id, items, outputFiles, outputFormat } = job;
  const succeeded = `${formatNumber(items.committed)} of ${formatCount(items.total, 'item')} succeeded`;
  const download = formatShellWords(['das', 'files', id, '--output-dir', outputDir]);
  // A plain resubmission would fail such an item again. The hint of the failure has the next step.
  const needsFlag = [inDoubtFailure.code, 'FILES_KEPT'].includes(job.failure?.code ?? '');
  const steps = [
    ...(items.failed > 1 ? [`  to see all failures: das failures ${id}`] : []),
    ...(outputFiles === true && items.committed > 0 ? [`  ${succeeded}; to get their files: ${download}`] : []),
  ];
  return [
    ...(steps.length > 0 || outputFormat === 'text' ? steps : [`  to see all that it printed: das logs ${id}`]),
    // A job cannot continue if it failed before all of its items were known.
    ...(items.final && !isOutdated(job) && !needsFlag ? [`  to run only what is missing: das retry ${id}`] : []),
  ].slice(0, 2);
}

/** Returns a warning if some parts ran without the full sandbox. */
function formatSandboxWarning({ sandboxes }: JobView): string[] {
  const text = describeSandboxes(sandboxes);
  return text === undefined ? [] : [`warning: some work of the job ran with ${text}`];
}

function describeSandboxes(sandboxes: JobView['sandboxes'] = []): string | undefined {
  const descriptions = {
    landlock: 'a weaker sandbox that hides /proc (landlock; docs/reference/security.md)',
    none: 'no sandbox (DAS_SANDBOX=none)',
  };
  return sandboxes.length === 0 ? undefined : sandboxes.map((mode) => descriptions[mode]).join(', and with ');
}

/** Whether a job has items. A script with `main` has none. */
export const hasItems = ({ functions }: JobView): boolean => !functions.main;

/** Returns the message of a failure, its location, the beginning of the item, the traceback of the script and a hint. */
function formatFailure(job: JobView, isHere: boolean): string[] {
  const { failure } = job;
  if (!failure) return [];
  const { message, item, itemText, part, node, traceback, hint } = failure;
  // Only parts of `map` process items. For a step, `item` is not the number of an item, so it is not shown.
  const ofItem = part === undefined || part.startsWith('map:');
  const where = [
    item !== undefined && ofItem ? nameItem(item) : describePart(part ?? ''),
    node === undefined ? '' : `on ${nameNode(job, node, isHere)}`,
  ].filter((text) => text !== '');
  return [
    `  ${indentText(message)}`,
    ...(where.length === 0 ? [] : [`  at: ${where.join(', ')}`]),
    ...(itemText === undefined ? [] : [`  item: ${indentText(itemText)}`]),
    ...indentTraceback(traceback),
    ...formatHint(hint, node),
  ];
}

/** Indents the further lines of a text from a node, so that none looks like a message of `das`. */
export const indentText = (text: string): string => toTerminalText(text).replaceAll('\n', '\n    ');

/** Returns the line for the hint of a failure, with the node that has written it. */
export const formatHint = (hint: string | undefined, node: string | undefined): string[] =>
  hint ? [`  hint: ${node === undefined ? toOneLine(hint) : markSender(node, hint)}`] : [];

/** Returns the lines of a traceback, indented and without empty lines. */
export const indentTraceback = (traceback = ''): string[] =>
  toTerminalText(traceback)
    .split('\n')
    .filter((line) => line.trim() !== '')
    .map((line) => `    ${line}`);

/** The facts about a job that the client adds. */
interface JobExtras {
  readonly repeats?: readonly string[];
  readonly causeNotes?: readonly string[];
  readonly interrupted?: readonly string[];
  /** The places outside the software that each remote node has read. */
  readonly foldersRead?: Readonly<Record<string, readonly string[]>>;
}

/** `--json` lists all folders that a node has read. */
const foldersShownMax = 20;

function formatFoldersRead([node, folders]: [string, readonly string[]]): string {
  const more = folders.length > foldersShownMax ? ` and ${folders.length - foldersShownMax} more (see --json)` : '';
  return `${node}: ${formatShellWords(folders.slice(0, foldersShownMax))}${more}`;
}

const toRows = (texts: readonly string[] = []): string | undefined => texts.join('\n') || undefined;

/** Returns the complete description of a job. `submission` contains its command, if it runs one. */
export function formatJob(job: JobView & JobExtras, submission?: Submission, isHere = false): string {
  const defined = Object.entries(job.functions).filter(([, isDefined]) => isDefined);
  const rows: readonly (readonly [string, string | undefined])[] = [
    ['job', job.id],
    ['name', job.name],
    ['tenant', job.tenant],
    ['command', submission && formatCommand(submission)],
    ['folder', job.folder],
    ['retry of', job.retryOf],
    ['kept', formatMixedResults(job)],
    ['repeated', toRows([...(job.repeated ? [formatRepeated(job.id, job.repeated)] : []), ...(job.repeats ?? [])])],
    ['state', job.state],
    ['stopped', toRows(job.interrupted)],
    ['items', hasItems(job) ? formatItems(job) : undefined],
    [job.waiting?.used ? 'slots' : 'waiting', job.waiting && describeWaiting(job.waiting)],
    ['oldest', job.running?.[0] && describeRunningItem(job.running[0])],
    ['code', job.code && formatCode(job.code)],
    ['process', job.command && formatCommandRun(job.command)],
    ['runs', job.workspace && 'in the environment of its submitter'],
    ['machines', toRows(job.nodeStatistics && listMachineLines(job.nodeStatistics, isHere))],
    ['why', toRows(job.causeNotes)],
    ['has read', toRows(Object.entries(job.foldersRead ?? {}).map(formatFoldersRead))],
    ['venv', job.venv],
    ['placement', job.placement && optionUnits.labels.format(job.placement)],
    ['defines', job.outputFormat === 'text' ? undefined : defined.map(([name]) => name).join(', ')],
    ['options', formatChangeable(job)],
    ['limits', formatLimits(job.limits)],
    ['sandbox', describeSandboxes(job.sandboxes)],
    ['sent to', job.contact],
    ['generation', job.generation > 1 ? String(job.generation) : undefined],
    ['created', job.createdAt],
    ['start', job.startAt],
    ['deadline', job.finishedAt === undefined ? job.deadlineAt : undefined],
    ['finished', job.finishedAt],
    ['duration', job.wallMs === undefined ? undefined : formatDuration(job.wallMs)],
    ['trace', formatTrace(job)],
  ];
  // Further lines of a value begin in the column of its first one.
  const lines = rows.flatMap(([name, value]) =>
    value === undefined ? [] : `${name.padEnd(11)} ${value.replaceAll('\n', `\n${' '.repeat(12)}`)}`,
  );
  const failed = job.failure ? ['failure', ...formatFailure(job, isHere)] : [];
  return [...lines, ...failed].join('\n');
}

function formatTrace({ traceId, traceUrl, state }: JobView): string | undefined {
  const trace = traceUrl ?? traceId;
  return trace === undefined || isJobEnded(state) ? trace : `${trace} (not there until the job has ended)`;
}

/** Returns a command as a person would type it. */
function formatCommand({ code, command }: Submission): string | undefined {
  const { run = 'shell', words = [] } = command ?? {};
  if (run === 'shell') return code?.text?.trim();
  return formatShellWords(run === 'file' ? [code?.filename ?? '', ...words] : words);
}

/** Describes the kept results of a resubmission that come from other code or parameters. Returns undefined if there are none. */
export function formatMixedResults({ mixedResults: mixed }: JobView): string | undefined {
  const causes = mixed?.causes.map((cause) => `other ${cause}`).join(' or ');
  return mixed && `the results of ${formatCount(mixed.items, 'item')} come from ${causes}`;
}

/** Returns the beginning of a digest, which is enough to distinguish versions. */
export const shortenDigest = (digest: string): string => digest.slice(0, 10);

/** Describes how a command ran: `exit code 3 on node-2, 0.2 s of CPU time, 12 MiB`. */
function formatCommandRun(run: NonNullable<JobView['command']>): string {
  const { node, startedAt, exitCode, signal, cpuMs, memoryBytes } = run;
  if (startedAt === undefined) return 'not started yet';
  const end = exitCode === undefined ? `ended by ${signal}` : `exit code ${exitCode}`;
  const state = run.endedAt === undefined ? `running since ${startedAt}` : end;
  const used = [
    cpuMs === undefined ? '' : `${formatDuration(cpuMs)} of CPU time`,
    memoryBytes === undefined ? '' : formatBytes(memoryBytes),
  ].filter((text) => text !== '');
  return [`${state} on ${node ?? 'an unknown node'}`, ...used].join(', ');
}

function formatCode({ digest, entry, bundle }: NonNullable<JobView['code']>): string {
  const files = bundle === undefined ? '' : `, of ${formatCount(bundle.files, 'file')}`;
  return `${shortenDigest(digest)} (${entry}${files})`;
}

/** Returns the limits that the user set, with the names of the options. */
function formatLimits(limits: JobView['limits'] = {}): string | undefined {
  const given = optionFields.flatMap(({ path, flag }) => {
    const value = getOption({ limits }, path) as number | undefined;
    return value === undefined ? [] : [`${getOptionName({ flag })} ${formatLimit(path, value)}`];
  });
  return given.length === 0 ? undefined : given.join(', ');
}

function formatLimit(limit: string, value: number): string {
  if (limit.endsWith('Bytes')) return formatBytes(value);
  return limit.endsWith('Ms') ? formatDuration(value) : formatNumber(value);
}

const formatItems = ({ state, keptItems, items: { committed, failed, total, final } }: JobView): string =>
  `${formatNumber(committed)} done${keptItems ? ` (${formatNumber(keptItems)} kept)` : ''}, ${formatNumber(failed)} failed, of ${formatNumber(total)}${final || isJobEnded(state) ? '' : ' so far'}`;
