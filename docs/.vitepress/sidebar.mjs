// The sidebar contains every page except the decision records, which have their own index. Its order follows the lists
// in the nearest index.md; other pages follow by name.
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { join, relative } from 'node:path';

/** The titles of folders whose name is not a good title. */
const folderTitles = {
  'coming-from': 'Coming from',
  jobs: 'Run jobs',
  integrate: 'Use it from a program',
  cluster: 'Machines and clusters',
};

const readTitle = (file) => /^# (.+)$/m.exec(readFileSync(file, 'utf8'))[1].replaceAll('`', '').replaceAll('<', '&lt;');

/** Returns the targets of the links in the lists of an index page, as absolute paths. */
function readOrder(folder) {
  const rows = readFileSync(join(folder, 'index.md'), 'utf8').match(/^(?:-|\d+\.) .*/gm) ?? [];
  return [...rows.join('\n').matchAll(/\]\(([^)#]+)/g)].map(([, link]) => join(folder, link));
}

function listItems(docs, folder, inherited) {
  const order = existsSync(join(folder, 'index.md')) ? readOrder(folder) : inherited;
  const findRank = (path) => {
    const rank = order.findIndex((target) => target === path || target.startsWith(`${path}/`));
    return rank < 0 ? order.length : rank;
  };
  return readdirSync(folder, { withFileTypes: true })
    .filter(({ name }) => !/^(?:\.|node_modules$|adr$|index\.md$)/.test(name))
    .map((entry) => ({ entry, path: join(folder, entry.name) }))
    .sort((a, b) => findRank(a.path) - findRank(b.path) || a.path.localeCompare(b.path, 'en'))
    .flatMap(({ entry, path }) => {
      const link = `/${relative(docs, path)}`;
      if (!entry.isDirectory()) return path.endsWith('.md') ? [{ text: readTitle(path), link }] : [];
      const overview = existsSync(join(path, 'index.md')) ? [{ text: 'Overview', link: `${link}/` }] : [];
      const items = [...overview, ...listItems(docs, path, order)];
      const text = folderTitles[entry.name] ?? entry.name.replace(/^./, (letter) => letter.toUpperCase());
      return items.length === 0 ? [] : [{ text, items, collapsed: true }];
    });
}

/** Returns the sidebar for the pages in the folder `docs`. */
export const createSidebar = (docs) => [{ text: 'Introduction', link: '/' }, ...listItems(docs, docs, [])];
