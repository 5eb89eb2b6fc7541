// Generates the keywords of the Python client from the schema of job options. A new option becomes a keyword unless it is listed here.
import { getOptionName, optionFields } from '../../libs/contracts/dist/index.js';

/** Calls are Python, and are never reduced. */
const needsOfOthers = new Set(['command', 'lines', 'reduce', 'steps']);
/** The client decides these options itself, because they concern the job as a whole, or its results as JSON. */
const withoutKeyword = new Set(['python', 'outputFiles', 'strictJson', 'resume', 'tolerate', 'halt', 'deadlineMs']);
/** These keywords are parameters of their own, because their position or meaning differs among the classes. */
const parameters = new Set(['name', 'max_workers']);

/** The names that differ from the flags. In Python, `timeout` is the time for which the caller waits. */
const names = {
  placement: 'labels',
  concurrency: 'max_workers',
  timeoutMs: 'call_timeout',
  'limits.wallMs': 'max_time',
};
/** The defaults that differ from the defaults of a job. */
const fallbacks = { retries: 'one retry after a crash or a timeout, and none after an exception', venv: 'none' };

/** The type of each unit, and how a value is written. */
const units = {
  count: ['int'],
  text: ['str'],
  rate: ['str'],
  switch: ['bool'],
  toggle: ['bool'],
  duration: ['float', 'seconds'],
  size: ['int | str', "bytes, or a size such as '4G'"],
  path: ['str | Path'],
  paths: ['Sequence[str | Path]'],
  labels: ['Mapping[str, str | Sequence[str]]'],
  variables: ['Mapping[str, str] | Sequence[str]', 'names with values, or names of variables of this process'],
};

/** The keywords that only the client knows. */
const ownKeywords = [
  ['sandbox', 'bool', 'With True, calls have only what you send (default: the policy `sandbox` of the cluster).'],
  [
    'include',
    units.paths[0],
    'Paths that other machines may read, or with :rw change. A sandbox gets them in its working directory.',
  ],
  [
    'hosts',
    'str | Sequence[str]',
    "Machines that also run the calls, as for `das run -S HOSTS`: `['lab1', '8/bob@lab2']`. They need only SSH.",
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

function toKeyword({ path, flag, help, fallback, range, ...field }) {
  const unit = { venv: 'path', concurrency: 'count' }[path] ?? field.unit;
  if (!(unit in units)) throw new Error(`the unit ${unit} of ${flag} has no Python type: add it to ${import.meta.url}`);
  const [type, format] = units[unit];
  const facts = [format, range, `default: ${fallbacks[path] ?? fallback}`].filter(Boolean).join('; ');
  const text = translate(`${help[0].toUpperCase()}${help.slice(1)} (${facts}).`);
  return { name: names[path] ?? toSnakeCase(flag), type, text, path, unit };
}

const formatEntry = ({ name, text }) =>
  `${name}: ${text}`
    .match(/\S.{0,107}(?= |$)/g)
    .map((line, index) => ' '.repeat(index === 0 ? 8 : 12) + line)
    .join('\n');

/** Returns the text of the module `das_node._client.jobs.keywords`. */
export function formatPythonKeywords() {
  const fields = optionFields.filter(({ path, needs }) => !withoutKeyword.has(path) && !needsOfOthers.has(needs));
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

    Each \`map\` and each executor is a job of its own. So a limit such as \`rate\` applies to each of them separately.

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
