import { execFileSync } from 'node:child_process';
import { join } from 'node:path';

const zip = `import json, sys, zipfile
with zipfile.ZipFile(sys.argv[1], 'w') as wheel:
    for name, text in json.load(sys.stdin).items(): wheel.writestr(name, text)`;

/** Writes a minimal wheel (PEP 427) of the Python package `tiny-das` to a folder. `more`: further files by name. Needs Python. */
export function createWheel(folder: string, more: Readonly<Record<string, string>> = {}): void {
  const info = 'tiny_das-1.0.dist-info';
  const input = JSON.stringify({
    'tiny_das.py': 'ANSWER = 42\n',
    [`${info}/METADATA`]: 'Metadata-Version: 2.1\nName: tiny-das\nVersion: 1.0\n',
    [`${info}/WHEEL`]: 'Wheel-Version: 1.0\nGenerator: test\nRoot-Is-Purelib: true\nTag: py3-none-any\n',
    [`${info}/RECORD`]: '',
    ...more,
  });
  execFileSync('python3', ['-c', zip, join(folder, 'tiny_das-1.0-py3-none-any.whl')], { input });
}
