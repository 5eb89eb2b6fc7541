// Tests the parts of the documentation site and of its generators that need no VitePress.
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { it } from 'node:test';
import { findDeadLinks } from '../docs/.vitepress/dead-links.mjs';
import { createSidebar } from '../docs/.vitepress/sidebar.mjs';
import { formatSentence } from './reference/markdown.mjs';

function createFolder(test, files) {
  const folder = mkdtempSync(join(tmpdir(), 'das-site-'));
  test.after(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  return folder;
}

it('a link is dead if its page or anchor is missing, or if it leaves the base path', (test) => {
  const alive = ['./a/', '/base/a/index.html#here', 'https://example.org/x'];
  const dead = ['./b.html', './a/#gone', '#here', '/a/'];
  const folder = createFolder(test, {
    'index.html': [...alive, ...dead].map((link) => `<a class="x" href="${link}">`).join(''),
    'a/index.html': '<h2 id="here">',
  });
  assert.deepEqual(
    findDeadLinks(folder, '/base/'),
    dead.map((link) => `/base/index.html: ${link}`),
  );
});

it('the sidebar follows the list of the index, appends pages that the list omits, and has no decision records', (test) => {
  const folder = createFolder(test, {
    'index.md': '# Home\n\nSee [a](a.md).\n\n- [y](more/y.md), [x](more/x.md)\n- [b](b.md#top)\n',
    'a.md': '# A',
    'b.md': '# `B`',
    'more/x.md': '# X',
    'more/y.md': '# Y',
    'images/x.png': '',
    'adr/0001-z.md': '# 1. Z',
  });
  const titles = createSidebar(folder).map(({ text, items }) => items?.map((item) => item.text) ?? text);
  assert.deepEqual(titles, ['Introduction', ['Y', 'X'], 'B', 'A']);
});

it('a description keeps its characters in Markdown, and its flags become code', () => {
  assert.equal(
    formatSentence('run __main__ of <name> with --dry-run, DAS_HOME or `a_b`'),
    'Run \\_\\_main\\_\\_ of \\<name> with `--dry-run`, `DAS_HOME` or `a_b`.',
  );
});
