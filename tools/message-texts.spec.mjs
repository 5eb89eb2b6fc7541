// @needs git
// The wording of a message can change at any time, so the product must decide by codes and annotations. This test finds the code that
// searches a text. It recognises a text by the name of its variable, so a reviewer must still notice other cases.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';

const root = join(import.meta.dirname, '..');

/** The files that may search texts, each with its number of such lines. A path is given by its end. */
const exceptions = {
  "The text comes from a library, another program, the system or the user's code.": {
    'cli/src/cli.ts': 1,
    'definitions/usage-hints.ts': 1,
    'output/sandbox-hint.ts': 3,
    'job/failures-panel.tsx': 1,
    'workers/start-watch.ts': 1,
    'body/body.ts': 1,
    'submission/input/blocks.ts': 2,
    'database/database-fault.ts': 2,
    'database/pooler-checks.ts': 1,
    'contracts/src/validation-fault.ts': 1,
    'mqtt/open-client.ts': 1,
    'service/connect.ts': 6,
    'core/slurm.ts': 1,
    'joined/renewal.ts': 1,
    'nodejs/formats.mjs': 1,
    'nodejs/inspecting.mjs': 2,
    'das_worker/failures.py': 1,
    'das_worker/stderr.py': 1,
    'pool/probe-worker.ts': 1,
    'core/fallbacks.ts': 2,
    'typescript/src/errors.ts': 2,
    'typescript/src/hints.ts': 3,
    'pool/values.ts': 1,
  },
  'The code only avoids showing one text twice, or chooses its punctuation. It knows no wording.': {
    'commands/watch-job.ts': 1,
    'status/cause-lines.ts': 1,
    'assigner/failed-items.ts': 1,
    '_worker/imports.py': 1,
  },
  'Failures are grouped by the similarity of their messages, which mostly quote a program.': {
    'jobs/failure-groups.ts': 2,
  },
  'The standard error of `das` is a stream of lines, and the prefix `error:` or `note:` is the code of a line.': {
    'up/up-detached.ts': 1,
    'client/ask-das.ts': 3,
    'api/das_command.py': 2,
  },
};

const text = String.raw`(?:\w*(?:[mM]essage|[hH]int|[rR]eason|[dD]etail|[nN]ote|[aA]dvice|[rR]emedy|[pP]roblem|[wW]arning)|\['(?:message|hint)'\]|getErrorMessage\([\w.]+\)|str\((?:error|thrown)\))`;
const methods =
  'starts[wW]ith|ends[wW]ith|includes|(?:lastI|i)ndexOf|match|search|split|replace(?:All)?|partition|removeprefix';
const searches = [
  String.raw`${text}[)!?]*\.(?:${methods})\((?!'\\n'\))`,
  // A regular expression, in JavaScript and in Python.
  String.raw`\.(?:test|exec)\((?:String\()?[\w.?]*?${text}(?!\w|\.)`,
  String.raw`\b(?:re|[A-Z_]+)\.(?:search|match|fullmatch|sub)\(.*?${text}[,)]`,
  // A comparison with a sentence, or with the constant for one.
  String.raw`\b${text} [!=]==? (?:['\x60][^'\x60]* |\w+(?:Hint|Text|Message)\b)`,
  String.raw`(?:'[^']* [^']*'|[A-Z_]{3}|' (?=in str)) ?(?:not )?in [\w.]*?${text}(?!\w)`,
  // The prefixes with which `das` prints a message.
  String.raw`(?:[wW]ith|[oO]f|replace|prefix)\((?:'|/\^)(?:error|note|warning):`,
].map((source) => new RegExp(source));

const isSearch = (line) => !/^\s*(?:\/\/|\/?\*|#\s)/.test(line) && searches.some((search) => search.test(line));

function listProductFiles() {
  const files = execFileSync(
    'git',
    ['ls-files', '--cached', '--others', '--exclude-standard', 'apps', 'libs', 'extensions', 'sdk'],
    {
      cwd: root,
    },
  );
  const isProduct = (file) => /\.(?:tsx?|mjs|py)$/.test(file) && !/\.spec\.|\/(?:tests|testing|_vendor)\//.test(file);
  return files
    .toString()
    .split('\n')
    .filter((file) => isProduct(file) && existsSync(join(root, file)));
}

it('the product searches a text only in the listed places', () => {
  const permitted = Object.assign({}, ...Object.values(exceptions));
  const found = {};
  for (const file of listProductFiles()) {
    const count = readFileSync(join(root, file), 'utf8').split('\n').filter(isSearch).length;
    if (count > 0) found[Object.keys(permitted).find((end) => file.endsWith(`/${end}`)) ?? file] = count;
  }
  assert.deepEqual(found, permitted);
});

it('finds the usual ways to search a message', () => {
  const lines = [
    "message.startsWith('it shares your files')",
    'if (/expired|revoked/.test(error.message))',
    'if (hint === clashHint)',
    "reason === 'the job has ended'",
    "advice?.includes('in a container')",
    'note.startswith(CONFIRMATION)',
    "re.sub(r'^item \\d+: ', '', failure['message'])",
    "if 'expired' in str(error):",
  ];
  assert.deepEqual(lines.filter(isSearch), lines);
  assert.deepEqual(["reason === 'hidden'", 'notes.includes(note)', 'hint !== undefined'].filter(isSearch), []);
});
