import { mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { listEditedModules } from '@das/local-workspaces';
import { createManifest } from '@das/local-workspaces/testing';
import { createTestFolder } from '@das/testing/folder';
import { describeModules } from './project-modules.js';

let folder: string;
beforeEach(() => {
  folder = realpathSync(createTestFolder());
});

function write(files: Record<string, string>): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
}

function describeScript(filename: string, language: 'python' | 'javascript') {
  const setup = { interpreter: join(folder, 'venv/bin/python'), variables: { PYTHONPATH: 'extra' } };
  const code = { language, filename, digest: '' };
  return describeModules(createManifest({ ...setup, folder, codeFolder: join(folder, 'jobs'), code }));
}

const listNames = (modules = {}): string[] => Object.keys(modules).map((path) => relative(folder, path));

describe('the modules of a script', () => {
  it('are all that Python imports from the project, in any form', async () => {
    const imported = {
      'jobs/a.py': 'def late():\n    import deep',
      'jobs/shop/__init__.py': 'from . import prices',
      'jobs/shop/tax/rates.py': 'from ..money import Euro',
      ...Object.fromEntries(
        ['b', 'deep', 'named', 'größe', 'shop/prices', 'shop/money', 'shop/tax/zones'].map((name) => [
          `jobs/${name}.py`,
          '',
        ]),
      ),
      ...{
        'top.py': '',
        'extra/on_path.py': '',
        'lib/added.py': '',
        'src/editable.py': '',
        'flat/mapped/__init__.py': '',
      },
    };
    write({
      ...imported,
      'jobs/job.py': `import os, a as first, \\\n  b  # import unused
from shop.tax import (rates,  # comment
    zones as z)
sys.path.insert(0, str(Path(__file__).parent.parent / 'lib'))
try: import top, on_path, added, editable, mapped, installed, größe
importlib.import_module('named')`,
      'jobs/unused.py': '',
      'venv/lib/python3.14/site-packages/installed.py': '',
      'venv/lib/python3.14/site-packages/own.pth': `${folder}/src\n${folder}/venv/lib/python3.14/site-packages\n`,
      'venv/lib/python3.14/site-packages/__editable___finder.py': `MAPPING = {'mapped': '${folder}/flat/mapped'}`,
    });
    expect(listNames(await describeScript('job.py', 'python')).sort()).toEqual(Object.keys(imported).sort());
  });

  it('include the linked packages of a monorepo, but no installed ones', async () => {
    write({
      'jobs/job.mjs': "import './rate.mjs'; import 'linked'; import 'installed';",
      ...{ 'jobs/rate.mjs': '', 'packages/linked/index.js': '', 'node_modules/installed/index.js': '' },
    });
    symlinkSync('../packages/linked', join(folder, 'node_modules/linked'));
    expect(listNames(await describeScript('job.mjs', 'javascript'))).toEqual([
      'jobs/rate.mjs',
      'packages/linked/index.js',
    ]);
  });

  it('count as edited only if their content differs', async () => {
    write({ 'jobs/job.py': 'import rate', 'jobs/rate.py': 'RATE = 19' });
    const job = { folder, modules: await describeScript('job.py', 'python') };
    write({ 'jobs/rate.py': 'RATE = 7' });
    expect(listEditedModules(job)).toEqual(['jobs/rate.py']);
    write({ 'jobs/rate.py': 'RATE = 19' });
    expect(listEditedModules(job)).toEqual([]);
  });
});
