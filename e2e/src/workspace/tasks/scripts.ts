// Tasks with scripts that define functions. They depend on the person's interpreter and packages.
import { dirname } from 'node:path';
import type { Task } from '../task.js';

const conda = dirname(dirname(process.env['DAS_TEST_PYTHON_NEWEST'] ?? ''));

/** Calls `map` of job.py for the items 0 to 2, and prints the results as `das` does. */
const mapInPython = `python3 -c 'import job, json
for item in range(3): print(json.dumps(job.map(item), separators=(",", ":")))'`;

const useConda: Task = {
  title: 'a script gets the Python and the numpy of the active conda environment',
  files: {
    'project/job.py': `import sys
import numpy as np

def map(item):
    values = np.random.default_rng(item).random(4)
    np.save(f"values-{item}.npy", values)
    return [sys.version_info[:2], np.__version__, sys.prefix, repr(values[0])]
`,
  },
  profile: `export CONDA_PREFIX=${conda}; PATH=$CONDA_PREFIX/bin:$PATH`,
  serial: mapInPython,
  das: 'das run job.py --range 0:3',
  prints: new RegExp(String.raw`^(?:.*"${conda}","np\.float64\(.*\n){3}$`),
};

const useEditablePackage: Task = {
  title: 'a script imports an editable package of the active venv',
  files: {
    'prices/setup.py': `from setuptools import setup
setup(name="prices", version="1.2", packages=["prices"], package_dir={"": "src"})
`,
    'prices/src/prices/__init__.py': 'RATE = 1\n',
    'project/job.py': `from importlib.metadata import version
from pathlib import Path
import prices

def map(item):
    return [item * prices.RATE, version("prices"), Path(__file__).with_name("unit.txt").read_text()]
`,
    'project/unit.txt': 'EUR',
  },
  // The edit after the installation shows that the package is not a copy.
  setup: `python3 -m venv --without-pip --system-site-packages .venv
.venv/bin/python -m pip install --quiet --no-index --no-build-isolation --no-cache-dir --editable ~/prices
echo 'RATE = 7' > ~/prices/src/prices/__init__.py`,
  profile: '. .venv/bin/activate',
  serial: mapInPython,
  das: 'das run job.py --range 0:3',
  prints: /\[14,"1.2","EUR"\]\n$/,
};

const useNodeModules: Task = {
  title: 'a script in JavaScript imports a local module and packages of node_modules',
  files: {
    'project/node_modules/shout/package.json': '{ "type": "module", "exports": "./main.js" }',
    'project/node_modules/shout/main.js': 'export default (text) => text.toUpperCase();\n',
    'project/node_modules/plugin-de/index.js': 'module.exports = ["null", "eins", "zwei"];\n',
    'project/lib/words.mjs': 'export const { default: words } = await import(`plugin-${process.env.PLUGIN}`);\n',
    'project/job.mjs': `import { writeFileSync } from 'node:fs';
import shout from 'shout';
import { words } from './lib/words.mjs';

export function map(item) {
  writeFileSync(words[item] + '.txt', import.meta.url);
  return { word: shout(words[item]) };
}
`,
  },
  profile: 'export PLUGIN=de',
  serial: `node -e 'import("./job.mjs").then(({ map }) => [0, 1, 2].forEach((item) => console.log(JSON.stringify(map(item)))))'`,
  das: 'das run job.mjs --range 0:3',
  prints: /\{"word":"ZWEI"\}\n$/,
};

export const scriptTasks = [useConda, useEditablePackage, useNodeModules];
