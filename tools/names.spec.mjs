// @needs git
// Checks the flags, variables and files that documents name, also in prose. e2e/src/pages/parse.spec.ts parses their `das` commands.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { it } from 'node:test';
import { formatCli } from './reference/cli.mjs';

const root = join(import.meta.dirname, '..');
const read = (file) => readFileSync(join(root, file), 'utf8');
const files = execFileSync('git', ['ls-files', '--cached', '--others', '--exclude-standard'], { cwd: root })
  .toString()
  .split('\n')
  .filter((file) => file !== '' && existsSync(join(root, file)));
const readAll = (isSelected) => files.filter(isSelected).map(read).join('\n');
const listWords = (text, pattern) => new Set(text.match(pattern));

/** The changelog describes earlier states. */
const pages = files.filter((file) => file.endsWith('.md') && file !== 'CHANGELOG.md');
const isGenerated = (page) => /^<!-- (?:Do not edit|generated):/m.test(read(page));
const isForUsers = (page) => /^(?:README\.md|docs\/(?!internals\/|adr\/))/.test(page);

const isSource = (file) => /\.(?:[cm]?[jt]sx?|py|sh|go|ya?ml|tpl|env|proto)$|(?:^|\/)(?:das|Dockerfile)$/.test(file);
const isProduct = (file) => !/^(?:e2e|tools|bench)\/|\.spec\.|\/tests?\//.test(file);
const product = readAll((file) => isSource(file) && isProduct(file));
const tooling = readAll((file) => isSource(file) && !isProduct(file) && !file.endsWith('names.spec.mjs'));
const scripts = readAll((file) => /^(?:tools|bench)\/.*\.(?:m[jt]s|ts|sh)$/.test(file) && !file.includes('.spec.'));

const flags = /(?<![\w-])--[a-z][a-z\d-]*[a-z\d]/g;
const variables = /\bDAS_[A-Z\d_]*[A-Z\d]\b/g;
const segments = /[\w.-]*\w/g;

const reference = formatCli();
/** `das run` also reads the options of GNU parallel. Their table is generated too. */
const gnuOptions = read('docs/coming-from/gnu-parallel.md').match(/^\| `-[^|]*/gm);
const dasFlags = listWords(`${reference} ${gnuOptions.join(' ')} --help --version`, flags);
const scriptWords = listWords(scripts, /[a-z][\w-]*/g);
const allVariables = listWords(`${product} ${tooling}`, variables);
const productVariables = listWords(product, variables);
const composeFiles = ['docker-compose.yml', 'infra/compose/services.yml'];
/** The settings of nodes, the variables of clients and of Compose, and those that items get. */
const documented = listWords(
  [reference, ...['docs/reference/settings.md', 'docs/reference/jobs.md', ...composeFiles].map(read)].join(' '),
  variables,
);
// This name is an injection token of the NestJS module, and not an environment variable.
documented.add('DAS_OPTIONS');
const productSegments = listWords(`${product} ${files.join(' ')}`, segments);
const toolingSegments = listWords(tooling, segments);

const blocks = /^ *```[^]*?^ *```$/gm;
const listSpans = (text) => [...text.replaceAll(blocks, '').matchAll(/`([^`\n]+)`/g)].map(([, span]) => span);

/**
 * Returns the unknown flags of a page. A flag without a program belongs to `das`, or in a page for developers also to its project or
 * to one of our scripts. So a page writes the flag of another program with its name, as in `docker run --privileged`. In a comparison with
 * another product, only the later columns of tables are about `das`.
 */
function findUnknownFlags(page, text) {
  const own = page.startsWith('docs/coming-from/') ? (text.match(/(?<=^\| .*?) \| .*/gm) ?? []).join('\n') : text;
  const prose = own.replaceAll(blocks, '').replaceAll(/`[^`\n]+`|\]\([^)]*\)/g, '');
  const named = [prose, ...listSpans(own).filter((span) => span.startsWith('-'))].join(' ').match(flags) ?? [];
  const unknown = named.filter((flag) => !dasFlags.has(flag));
  if (isForUsers(page) || unknown.length === 0) return unknown;
  const project = page.includes('/') ? readAll((file) => isSource(file) && file.startsWith(`${dirname(page)}/`)) : '';
  return unknown.filter((flag) => !scriptWords.has(flag.slice(2)) && !project.includes(flag.slice(2)));
}

/** Returns the unknown variables of a page. A page for users may name only documented ones. */
function findUnknownVariables(page, text) {
  const isKnown = (name) =>
    isForUsers(page) ? documented.has(name) && productVariables.has(name) : allVariables.has(name);
  return (text.match(variables) ?? []).filter((name) => !isKnown(name));
}

/** Matches a path in the home of a user, or a file of settings, keys or code. documents.spec.mjs checks paths from the root folder. */
const path = /^(?:~\/\.[\w./-]+|[\w./-]*\w\.(?:json|crt|key|ya?ml|conf|log|old|lock|pid|[cm]?[jt]sx?|py|sh|proto))$/;

/** Returns the paths with a file or folder that no code names. Placeholders in capitals and the examples of the page are permitted. */
function findUnknownPaths(page, text) {
  const examples = listWords((text.match(blocks) ?? []).join(' '), segments);
  const isKnown = (name) =>
    /\b[A-Z]{2,}\b/.test(name) ||
    examples.has(name) ||
    productSegments.has(name) ||
    (!isForUsers(page) && toolingSegments.has(name));
  return listSpans(text).filter((span) => path.test(span) && !span.match(segments).every(isKnown));
}

const findUnknown = (page, text) => [
  ...new Set([findUnknownFlags, findUnknownVariables, findUnknownPaths].flatMap((find) => find(page, text))),
];

it('every flag, variable and file that a page names exists', () => {
  const written = pages.filter((page) => !isGenerated(page));
  const unknown = written.flatMap((page) => findUnknown(page, read(page)).map((name) => `${page}: ${name}`));
  assert.deepEqual(unknown, []);
});

it('finds a wrong flag, variable and file in prose', () => {
  const text =
    'Use `--rnage 0:3` or --fils, not `--range` or `curl --cacert`. DAS_HOEM has `tokn.json`, `DAS_HOME` has `ca.crt`.';
  assert.deepEqual(findUnknown('README.md', text), ['--fils', '--rnage', 'DAS_HOEM', 'tokn.json']);
});
