// Generates the keywords of the Python client from the schema of job options. A new option becomes a keyword unless it is listed here.
import { getOptionName, optionFields } from '../../libs/foundation/contracts/dist/index.js';

/** Calls are Python, and are never reduced. */
const needsOfOthers = new Set(['command', 'lines', 'reduce', 'steps']);
/** Only `Cluster.map` has batches, so it declares their keyword itself. */
const ofMap = 'batchSize';
/** The client decides these options itself, because they concern the job as a whole, or its results as JSON. */
const withoutKeyword = new Set('python outputFiles shareWorkers strictJson resume tolerate halt deadlineMs'.split(' '));
/** These keywords are parameters of their own, because their position or meaning differs among the classes. */
const parameters = new Set(['name', 'max_workers', 'delay', 'start_at']);

/** The names that differ from the flags. In Python, `timeout` is the time for which the caller waits. */
const names = {
  placement: 'labels',
  concurrency: 'max_workers',
  timeoutMs: 'call_timeout',
  delayMs: 'delay',
  'limits.wallMs': 'max_time',
};
/** The defaults that differ from the defaults of a job. */
const fallbacks = {
  retries: 'none',
  venv: 'none',
  retryDelayMs: 'the first retry starts at once, and later pauses grow from 1 to 60 seconds',
  itemsPerPart: 'adjusted to batches of about 1 s',
  'limits.logLinesPerSecond': '20000, or 4000 for `Cluster.run`',
};
/** The descriptions that replace the help texts of the flags, because a Python program has calls, workers and cores. */
const descriptions = {
  venv: 'for a sandbox: the path of a virtual or conda environment that exists on the nodes. In a cluster that other machines can reach, each node must permit that folder with DAS_ALLOW_READ',
  placement:
    "run calls only on nodes with these labels, which an administrator sets with DAS_LABELS. For example, `{'gpu': ['a100', 'h100']}` accepts both values, `{'gpu': []}` accepts any value, and `{'name': 'lab1'}` selects one node",
  env: 'the only environment variables of the calls, besides basic ones such as PATH and HOME; logs hide their values, and the cluster encrypts them. Without it, other machines take part only after a decision on your variables. In a sandbox, Python code fails if it reads a variable that you have, but omit here. The value None withholds one on purpose',
  timeoutMs:
    'time after which a call is stopped with `CallTimeout` if it has neither ended nor called `worker.progress()`. Each `worker.progress()` starts this time again',
  cpus: 'number of cores that are reserved for each worker, and the value of OMP_NUM_THREADS',
  priority: 'weight of the job when several jobs compete for the cores',
  itemsPerSlot:
    'number of calls that each worker runs at the same time, for calls that mostly wait. Up to `max_workers` times this many calls then run at once',
  rate: 'maximum rate at which calls start on all machines together, retries included, such as `100/s`, `20/m` or `500/h`. The rate of a `Cluster` holds for all its calls and jobs, and for all processes whose cluster has the same `name`. Any other rate limits its job further',
  quotas:
    "limits that all your calls and jobs with the same key share, such as `[{'key': 'stripe', 'rate': '25/s', 'concurrency': 5}]`. The newest job sets the values. Up to seven apply, including those of the `Cluster`",
  'perTenant.concurrency':
    'number of calls of each tenant that run at the same time. With 1, the jobs of `run` and `enqueue` start in the order of their submission. The value of a `Cluster` applies only to work with a `tenant`',
  'perTenant.rate': 'like `tenant_concurrency`, for the rate at which the calls of each tenant start, such as `5/s`',
  speculativeAttempts: 'start an unusually slow call a second time if a core is free; the first result counts',
  itemsPerPart: 'number of calls that the cluster gives to a worker as one batch',
  'limits.memoryBytes':
    'memory limit for each worker, including its child processes. The memory is also reserved, so a machine with 16 GiB runs at most two workers with `6G`',
  'limits.cpuMs': 'CPU time limit for one call, rounded to seconds',
  'limits.wallMs': 'time limit for one call. Unlike `call_timeout`, it also stops a call that reports progress',
  'limits.itemOutputBytes':
    'size limit for one result of a script that `Cluster.run` submits, as JSON. Large results of calls count towards `output_size` instead',
  'limits.outputFileBytes': 'size limit for a large result of one call, together with the data of its `worker.put`',
  'limits.logBytes': 'size limit for the printed output of one batch of calls',
  'limits.logLinesPerSecond': 'maximum number of lines that one batch of calls prints per second',
};

/** The type of each unit, and how a value is written. */
const units = {
  count: ['int'],
  text: ['str'],
  rate: ['str'],
  switch: ['bool'],
  toggle: ['bool'],
  duration: ['float', 'a number of seconds'],
  size: ['int | str', "bytes, or a size such as '4G'"],
  path: ['str | Path'],
  time: ['datetime'],
  quotas: ['Sequence[Mapping[str, str | int | None]]'],
  paths: ['Sequence[str | Path]'],
  labels: ['Mapping[str, str | Sequence[str]]'],
  variables: [
    'Mapping[str, str | None] | Sequence[str]',
    "names with values, names of variables of this process, or `'all'` for all except those of your machine",
  ],
};

/** The keywords that only the client knows. */
const ownKeywords = [
  [
    'sandbox',
    'bool',
    'With True, calls are isolated, and get only the files and environment variables that you name (default: False on Linux, unless the administrator of the cluster has changed that; True on other systems).',
  ],
  [
    'include',
    units.paths[0],
    'Further files and folders that other machines may read. Append `:rw` to a path to let them change it too. A sandbox gets copies in its working directory.',
  ],
  [
    'hosts',
    'str | Sequence[str]',
    "Machines that you reach with SSH, and that also run calls, such as `['lab1', '8/bob@lab2']`. A number before a slash is the number of workers. `:` is your own machine, so `'0/:'` gives it no workers.",
  ],
  [
    'modules',
    'Modules',
    "For a sandbox. `'auto'` sends the modules of your project. A list adds modules, files and folders. `()` sends none.",
  ],
].map(([name, type, text]) => ({ name, type, text }));

const toSnakeCase = (flag) => getOptionName({ flag }).replaceAll('-', '_');

/** Replaces the terms of the command line. */
const translate = (text) =>
  text
    .replaceAll('--sandbox', 'a sandbox')
    .replaceAll('--jobs', '--max-workers')
    .replaceAll(/--[a-z-]+/g, (flag) => `\`${toSnakeCase(flag)}\``)
    .replaceAll(/\bitem(s?)\b/g, 'call$1')
    .replaceAll('an call', 'a call');

const secondsOf = { ms: 0.001, s: 1, m: 60, h: 3600, d: 86_400 };

/** Python takes durations only as numbers, so `100ms to 10m` becomes `0.1 to 600`. */
const toSeconds = (range) => range?.replaceAll(/(\d+)(ms|[smhd])\b/g, (_, count, unit) => count * secondsOf[unit]);

function toKeyword({ path, flag, help, fallback, range, ...field }) {
  const unit = { venv: 'path', concurrency: 'count' }[path] ?? field.unit;
  if (!(unit in units)) throw new Error(`the unit ${unit} of ${flag} has no Python type: add it to ${import.meta.url}`);
  const [type, format] = units[unit];
  const bounds = unit === 'duration' ? toSeconds(range) : range;
  const facts = [format, bounds, `default: ${fallbacks[path] ?? fallback}`].filter(Boolean).join('; ');
  const description = descriptions[path] ?? help;
  const text = translate(`${description[0].toUpperCase()}${description.slice(1)} (${facts}).`);
  return { name: names[path] ?? toSnakeCase(flag), type, text, path, unit };
}

const formatEntry = ({ name, text }) =>
  `${name}: ${text}`
    .match(/\S.{0,107}(?= |$)/g)
    .map((line, index) => ' '.repeat(index === 0 ? 8 : 12) + line)
    .join('\n');

/** Returns the text of the module `das_node._client.jobs.keywords`. */
export function formatPythonKeywords() {
  const fields = optionFields.filter(
    ({ path, needs }) => path !== ofMap && !withoutKeyword.has(path) && !needsOfOthers.has(needs),
  );
  const ofJobs = fields.map(toKeyword);
  const shared = [...ownKeywords, ...ofJobs.filter(({ name }) => !parameters.has(name))];
  return `"""Do not edit: \`node tools/generate-docs.mjs\` generates this module from the schema of job options."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import TypedDict

from das_node._transfer.modules import Modules
from das_node.errors import publish


@publish
class Options(TypedDict, total=False):
    """The keywords that \`Cluster\`, \`Cluster.map\` and \`Executor\` share. None is the same as an omitted keyword.

    The limit \`max_workers\` applies separately to each running \`map\` of a \`Cluster\`, and to its calls of
    \`submit\` as a whole. In an \`Executor\`, all calls share one limit.

    Attributes:
${shared.map(formatEntry).join('\n')}
    """

${shared.map(({ name, type }) => `    ${name}: ${type} | None`).join('\n')}


# The field of a submission that each keyword sets, and the unit of its value.
FIELDS = {
${ofJobs.map(({ name, path, unit }) => `    '${name}': ('${path}', '${unit}'),`).join('\n')}
}
`;
}
