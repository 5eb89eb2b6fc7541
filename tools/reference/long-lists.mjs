// Generates the lists that are too long to commit. Their pages have a written introduction, followed by the `@include` comment of
// VitePress. The project must be built.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatNats, formatRest } from './api.mjs';
import { createAsyncApi } from './asyncapi/document.mjs';
import { formatCli } from './cli.mjs';
import { formatMessages } from './messages.mjs';
import { formatSchema } from './schema.mjs';

const generators = {
  'cli.md': formatCli,
  'rest.md': formatRest,
  'nats.md': formatNats,
  'messages.md': () => formatMessages(createAsyncApi()),
  'schema.md': formatSchema,
};

/** Writes the files that the pages of the site include. */
export function writeLongLists() {
  const folder = join(import.meta.dirname, '../../docs/.vitepress/generated');
  mkdirSync(folder, { recursive: true });
  for (const [name, generate] of Object.entries(generators)) writeFileSync(join(folder, name), `${generate()}\n`);
}

/** Returns the text of a page with its list in place of the comment, for readers without the site. */
export const includeLongLists = (page) =>
  page.replace(/<!--@include: \S+\/generated\/(\S+)-->/, (_, name) => generators[name]());
