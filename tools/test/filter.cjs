// The `filter` of Jest. It leaves out a file whose `// @needs` are not met, because such a file may fail already when it is loaded.
const { readFileSync } = require('node:fs');
const { relative } = require('node:path');

module.exports = async function filterFiles(paths) {
  const { findMissing, formatReason, formatSkipNote, root } = await import('./needs.mjs');
  const { parseNeeds } = await import('./suites.mjs');
  const filtered = paths.filter((path) => {
    const missing = findMissing(parseNeeds(readFileSync(path, 'utf8')));
    if (missing.length > 0) console.error(formatSkipNote(relative(root, path), formatReason(missing)));
    return missing.length === 0;
  });
  return { filtered };
};
