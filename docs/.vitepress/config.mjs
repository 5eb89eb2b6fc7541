// Configures the documentation site. CONTRIBUTING.md describes the variables DOCS_BASE and DOCS_SOURCE_URL.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { defineConfig } from 'vitepress';
import { toAnchor } from './anchor.mjs';
import { findDeadLinks } from './dead-links.mjs';
import { adaptGitHubMarkdown } from './markdown.mjs';
import { createSidebar } from './sidebar.mjs';

const docs = join(import.meta.dirname, '..');
const sourceUrl = process.env.DOCS_SOURCE_URL?.replace(/\/$/, '') || undefined;
const icon = readFileSync(join(docs, '../apps/dashboard/src/ui/icon.svg'), 'base64');
const logo = `data:image/svg+xml;base64,${icon}`;

/** Splits text for the search. A name such as JOB_UNFINISHED is a word of its own, in addition to its parts. */
const tokenize = (text) => [...(text.match(/[\p{L}\p{N}]+/gu) ?? []), ...(text.match(/\b[a-z\d]+_\w+/gi) ?? [])];

export default defineConfig({
  title: 'DAS Node',
  description: 'Run your script on all your machines.',
  base: `/${process.env.DOCS_BASE ?? ''}/`.replace(/\/+/g, '/'),
  head: [['link', { rel: 'icon', href: logo }]],
  // Otherwise, each page contains the whole sidebar and the hashes of all pages.
  metaChunk: true,
  cacheDir: 'node_modules/.cache',
  // `buildEnd` checks the links, together with their anchors.
  ignoreDeadLinks: true,
  markdown: {
    anchor: { slugify: toAnchor },
    // This extension would remove placeholders such as {#} from the text.
    attrs: { disable: true },
    config: (markdown) => markdown.use(adaptGitHubMarkdown, { docs, sourceUrl }),
  },
  // The index of the search is one large chunk. It is loaded only when the search opens.
  vite: { build: { chunkSizeWarningLimit: 2000 } },
  themeConfig: {
    logo,
    nav: [
      { text: 'Tutorial', link: '/tutorial', activeMatch: '^/tutorial' },
      { text: 'Concepts', link: '/concepts/how-it-works', activeMatch: '^/concepts/' },
      { text: 'Guides', link: '/guides/', activeMatch: '^/guides/' },
      { text: 'Troubleshooting', link: '/troubleshooting' },
      { text: 'Reference', link: '/reference/', activeMatch: '^/reference/' },
      ...(sourceUrl ? [{ text: 'Source', link: sourceUrl.replace('/blob/', '/tree/') }] : []),
    ],
    sidebar: createSidebar(docs),
    search: {
      provider: 'local',
      options: {
        detailedView: true,
        miniSearch: { options: { tokenize }, searchOptions: { combineWith: 'AND' } },
        // The search omits the decision records, so that a user finds the guides first.
        _render: (text, page, markdown) => (page.relativePath.startsWith('adr/') ? '' : markdown.render(text, page)),
      },
    },
  },
  buildEnd({ outDir, site }) {
    const dead = findDeadLinks(outDir, site.base);
    if (dead.length > 0) throw new Error(`These links have no target:\n${dead.join('\n')}`);
  },
});
