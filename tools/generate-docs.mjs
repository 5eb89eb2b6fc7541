// Writes the generated pages of the reference, the settings of the command line, and the types of the Python client and worker.
// The project must be built. With `--check`, writes nothing and fails if the files are outdated.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatAs } from './format.mjs';
import { createAsyncApi } from './reference/asyncapi/document.mjs';
import { formatDecisions } from './reference/decisions.mjs';
import { formatErrors } from './reference/errors.mjs';
import { updateGnuOptions } from './reference/gnu-options.mjs';
import { formatOptionNames } from './reference/option-names.mjs';
import { formatOptions } from './reference/options.mjs';
import { formatPaths } from './reference/paths.mjs';
import { formatPythonHeads } from './reference/python-heads.mjs';
import { formatPythonKeywords } from './reference/python-keywords.mjs';
import { formatPythonVariables } from './reference/python-variables.mjs';
import { formatPython } from './reference/python.mjs';
import { formatSettingNames, formatSettings } from './reference/settings.mjs';
import { formatVariables } from './reference/variables.mjs';

const root = join(import.meta.dirname, '..');
const parallelPage = 'docs/coming-from/gnu-parallel.md';
const rulesFile = 'infra/prometheus/alerts.yml';
const read = (path) => readFileSync(join(root, path), 'utf8');
const addNotice = (page) => `<!-- Do not edit: \`node tools/generate-docs.mjs\` generates this page. -->\n\n${page}`;

let outdated = 0;
for (const [path, generate] of [
  ['docs/reference/settings.md', () => addNotice(formatSettings())],
  ['docs/reference/options.md', () => addNotice(formatOptions())],
  ['docs/reference/errors.md', () => addNotice(formatErrors())],
  ['docs/reference/asyncapi.json', () => JSON.stringify(createAsyncApi())],
  ['docs/reference/paths.md', () => addNotice(formatPaths())],
  ['docs/reference/variables.md', () => addNotice(formatVariables())],
  ['docs/adr/index.md', () => addNotice(formatDecisions())],
  [parallelPage, () => updateGnuOptions(readFileSync(join(root, parallelPage), 'utf8'))],
  ['libs/foundation/contracts/src/nodes/setting-names.ts', () => formatSettingNames()],
  ['libs/foundation/contracts/src/values/option-names.ts', () => formatOptionNames()],
  ['libs/runtime/workers/python/das_worker/heads.py', () => formatPythonHeads()],
  ['sdk/python/src/das_node/_client/jobs/keywords.py', () => formatPythonKeywords()],
  ['sdk/python/src/das_node/_client/jobs/variable_names.py', () => formatPythonVariables()],
  // A chart can read only the files in its own folder.
  ['infra/helm/das-node/files/alerts.yml', () => `# Do not edit: this is a copy of ${rulesFile}.\n${read(rulesFile)}`],
  ['infra/helm/das-node/files/dashboard.json', () => read('infra/grafana/dashboards/das-node.json')],
  // This page reads the module above. It is committed, because the package must be built without Python.
  ['docs/reference/python.md', () => addNotice(formatPython())],
]) {
  const file = join(root, path);
  const text = generate();
  const expected = path.endsWith('.py') ? text : await formatAs(file, text);
  if (!process.argv.includes('--check')) writeFileSync(file, expected);
  else if (readFileSync(file, 'utf8') !== expected) {
    outdated += 1;
    console.error(`${path} is outdated: run \`node tools/generate-docs.mjs\``);
  }
}
process.exitCode = outdated === 0 ? 0 : 1;
