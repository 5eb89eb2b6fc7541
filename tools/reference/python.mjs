// Generates docs/reference/python.md from the docstrings of the package das_node.
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { formatText, joinBlocks } from './markdown.mjs';

/** Converts a paragraph of a docstring. The entries of `Args:` and `Attributes:` become a list. */
function formatParagraph(text) {
  if (text.startsWith('>>>')) return `\`\`\`text\n${text}\n\`\`\``;
  if (!/^(?:Args|Attributes):\n/.test(text)) return formatText(text);
  const formatEntry = (entry) => {
    const [, names, description] = /^([^:]+): (.*)/.exec(entry.replaceAll(/\n +/g, ' '));
    return `- ${names.replaceAll(/\w+/g, '`$&`')}: ${formatText(description)}`;
  };
  return text
    .split(/\n {4}(?! )/)
    .slice(1)
    .map(formatEntry)
    .join('\n');
}

/** A signature is no program, so its block has no language. */
const formatEntry = ({ name, signature, doc, members = [] }, level) => [
  `${'#'.repeat(level)} ${formatText(name)}`,
  `\`\`\`text\n${signature}\n\`\`\``,
  doc.split('\n\n').map(formatParagraph),
  members.map((member) => formatEntry(member, level + 1)),
];

export function formatPython() {
  const entries = JSON.parse(
    execFileSync('python3', [join(import.meta.dirname, 'python-api.py')], { encoding: 'utf8' }),
  );
  const isError = ({ signature }) => /^class .*\(.*(?:Error|Exception|Warning)\b/.test(signature);
  return joinBlocks(
    '# Python client',
    'These are the public names of the package `das_node`. [Call Python functions](../guides/integrate/python.md) shows their use.',
    'A _call_ is one run of your function, and a _worker_ is a process that runs calls. A _node_ is a machine of the cluster. A _job_ is [a group of calls](python-calls.md#calls-and-jobs) that share their workers. Some names come from `das run`, in whose terms a call is an _item_, a batch of calls is a _part_, and a core is a _slot_.',
    entries.filter((entry) => !isError(entry)).map((entry) => formatEntry(entry, 2)),
    '## Errors and warnings',
    entries.filter(isError).map((entry) => formatEntry(entry, 3)),
  );
}
