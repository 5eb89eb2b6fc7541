// Counts the frames of a file service, and writes the counts to the file COUNTS_FILE at its exit. Node.js loads it with `--require`.
const { subscribe } = require('node:diagnostics_channel');
const { writeFileSync } = require('node:fs');

const counts = { work: {}, software: { 'software: kB': 0, 'software: requests': 0 } };
const kinds = new Map();
const { parse, stringify } = JSON;

/** Only the requests about the work are exact. All others depend on the programs of the machine. */
function isAboutWork({ ask, path, paths, extents }) {
  if (ask === 'begin') return true;
  const named = path ?? paths?.at(-1) ?? extents?.[0].path;
  return named === undefined || named.startsWith(`${process.cwd()}/`);
}

const add = (group, name, value) => (group[name] = (group[name] ?? 0) + value);

subscribe('http.client.request.start', ({ request }) => {
  if (request.path.endsWith('/attempts')) add(counts.work, 'HTTP request', 1);
});

JSON.parse = (...args) => {
  const head = parse(...args);
  if (head?.ask === undefined || head.id === undefined) return head;
  kinds.set(head.id, isAboutWork(head));
  if (isAboutWork(head)) add(counts.work, `request ${head.ask}`, 1);
  else add(counts.software, 'software: requests', 1);
  return head;
};

JSON.stringify = (head, ...rest) => {
  for (const { content = 0 } of ['read', 'begin'].includes(head?.answer) ? head.extents : [])
    if (kinds.get(head.id)) add(counts.work, 'bytes of inputs', content);
    else add(counts.software, 'software: kB', Math.ceil(content / 1_000));
  return stringify(head, ...rest);
};

process.on('exit', () => writeFileSync(process.env.COUNTS_FILE, stringify(counts)));
