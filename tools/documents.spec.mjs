// @needs git
// Checks the paths and the links to sections in documents and comments. Each path and each section must exist.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { it } from 'node:test';
import { toAnchor } from '../docs/.vitepress/anchor.mjs';

const root = join(import.meta.dirname, '..');
const read = (file) => readFileSync(join(root, file), 'utf8');
const listFiles = (...patterns) =>
  execFileSync('git', ['ls-files', ...patterns], { cwd: root, encoding: 'utf8' })
    .trim()
    .split('\n');

/** The documents to check. The changelog is omitted, because it describes earlier states. */
const documents = listFiles('*.md').filter((file) => file !== 'CHANGELOG.md');
const sources = listFiles('*.ts', '*.mts', '*.mjs', '*.py', '*.go', '*.yml');

/**
 * Matches a path that starts at the root folder, such as `libs/jobs/store-core/src/core`. Texts with placeholders, such as `libs/<name>/src`, also
 * match, but the test ignores them.
 */
const paths = /(?<![\w/.@-])(?:apps|bench|docs|e2e|examples|extensions|infra|libs|tools)\/[\w./<>*{}-]*\w/g;
const links = /\]\((?!https?:|mailto:)([^)#\s]*)(?:#([^)\s]+))?\)/g;
const comments = /(?:^|\s)(?:\/\/|\/?\*+|#) .*/gm;
const commentReferences = /(?<![\w/.@-])(docs\/[\w./-]*\w)(?:#([\w-]*\w))?/g;

/** Returns whether the file exists, and has a heading with this anchor if one is given. GitHub derives the anchors from the headings. */
function exists([file, anchor]) {
  if (!existsSync(join(root, file))) return false;
  // The build of the site checks the links to generated sections.
  if (anchor === undefined || read(file).includes('<!--@include:')) return true;
  const headings = [...read(file).matchAll(/^#+ (.+)$/gm)].map(([, heading]) => toAnchor(heading));
  return headings.includes(anchor);
}

for (const document of documents) {
  it(`${document}: every path and section in it exists`, () => {
    const text = read(document);
    const mentioned = [...text.matchAll(paths)].filter(([path]) => !/[<>*{}]/.test(path));
    const linked = [...text.matchAll(links)].map(([, target, anchor]) => [
      target === '' ? document : join(dirname(document), target),
      anchor,
    ]);
    const missing = [...mentioned.map(([path]) => [path]), ...linked].filter((reference) => !exists(reference));
    assert.deepEqual(missing, []);
  });
}

it('every package has a description', () => {
  const undescribed = listFiles('*package.json').filter((file) => !JSON.parse(read(file)).description);
  assert.deepEqual(undescribed, []);
});

it('the map in architecture.md links to every project', () => {
  const page = read('docs/internals/architecture.md');
  const projects = listFiles(
    ...['apps', 'libs', 'libs/*', 'extensions/*', 'sdk', 'tools'].map((folder) => `:(glob)${folder}/*/package.json`),
  );
  const missing = projects.map(dirname).filter((project) => !page.includes(`(../../${project}/README.md)`));
  assert.deepEqual(missing, []);
});

it('every document and section that a comment names exists', () => {
  const missing = sources.flatMap((file) =>
    (read(file).match(comments) ?? [])
      .flatMap((comment) => [...comment.matchAll(commentReferences)])
      .filter(([, path, anchor]) => !exists([path, anchor]))
      .map(([reference]) => `${file}: ${reference}`),
  );
  assert.deepEqual(missing, []);
});

it('every decision record that a file cites exists', () => {
  const numbers = listFiles('docs/adr').map((file) => Number.parseInt(basename(file), 10));
  const missing = [...documents, ...sources].flatMap((file) =>
    [...read(file).matchAll(/\bADR (\d+)/g)]
      .filter(([, number]) => !numbers.includes(Number(number)))
      .map(([citation]) => `${file}: ${citation}`),
  );
  assert.deepEqual(missing, []);
});
