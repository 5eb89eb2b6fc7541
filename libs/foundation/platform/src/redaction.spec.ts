import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { z } from 'zod';
import { loadConfig } from './config.js';
import { createLogger } from './logging.js';

it('keeps secrets out of the log, its export and the warnings for the cluster', () => {
  const lines: unknown[] = [];
  const add = (...values: unknown[]): void => void lines.push(values);
  const options = { node: 'a', service: 'b', level: 'info', onLine: add, onWarning: add } as const;
  const log = createLogger({ ...options, destination: { write: add } });
  const err = Object.assign(new Error('postgres://u:hidden@host failed'), { password: 'hidden' });
  const fields = { err, headers: [{ Authorization: 'hidden', cookie: 'hidden' }], token: 'hidden-hidden-hidden' };
  log.warn(fields, `das_abcdefghij_${'hidden'.padEnd(43, 'x')} is wrong`);
  expect(lines).toHaveLength(3);
  expect(JSON.stringify(lines)).toContain('postgres://host failed');
  expect(JSON.stringify(lines)).not.toContain('hidden');
});

it('reads a secret setting from its file, unless the setting has a value', () => {
  const folder = mkdtempSync(join(tmpdir(), 'das-secret-'));
  const schema = z.object({ DAS_DATABASE_URL: z.string() });
  const env = { DAS_DATABASE_URL_FILE: join(folder, 'url') };
  writeFileSync(env.DAS_DATABASE_URL_FILE, 'stored\n');
  expect(loadConfig(schema, env)).toEqual({ DAS_DATABASE_URL: 'stored' });
  rmSync(folder, { recursive: true });
  expect(loadConfig(schema, { ...env, DAS_DATABASE_URL: 'given' })).toEqual({ DAS_DATABASE_URL: 'given' });
  expect(() => loadConfig(schema, env)).toThrow('DAS_DATABASE_URL_FILE: cannot be read');
});
