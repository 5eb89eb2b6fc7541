import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { locateFile } from '@das/kernel/installation';
import type { Finding } from './finding.js';

const clientFolder = locateFile('sdk/python');

/** Returns the line that installs the Python client of this version. The npm package has its wheel, and a clone has its sources. */
export async function describePythonClient(folder = clientFolder): Promise<Finding[]> {
  const names = await readdir(folder).catch((): string[] => []);
  const wheel = names.find((name) => name.endsWith('.whl'));
  // The container image has neither.
  if (wheel === undefined && !names.includes('pyproject.toml')) return [];
  const path = join(folder, wheel ?? '');
  const word = /^[\w./@+-]+$/.test(path) ? path : `'${path.replaceAll("'", `'\\''`)}'`;
  // Debian and others refuse pip outside a virtual environment (PEP 668). The package has no dependencies that could conflict.
  const outside = 'outside a virtual environment, add --user --break-system-packages';
  const says = `to use the cluster from Python, run this (${outside}): python3 -m pip install ${word}`;
  return [{ level: 'ok', what: 'client', says }];
}
