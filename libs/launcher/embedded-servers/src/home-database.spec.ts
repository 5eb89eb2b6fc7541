// @tier ci
import { chmodSync, existsSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { SystemClock } from '@das/platform/basics';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { createHomeDatabase } from './home-database.js';

needs('postgres');

const createAndFail = (home: string) =>
  createHomeDatabase({ home, clock: new SystemClock(), env: process.env }, () =>
    Promise.reject(new Error('not restored')),
  );

it('deletes a new database if its work fails', async () => {
  const home = createTestFolder();
  chmodSync(home, 0o711);
  await expect(createAndFail(home)).rejects.toThrow('not restored');
  expect(existsSync(join(home, 'postgres'))).toBe(false);
});

it('does not touch the database that another command has created', async () => {
  const home = createTestFolder();
  chmodSync(home, 0o711);
  mkdirSync(join(home, 'postgres/data'), { recursive: true });
  await expect(createAndFail(home)).rejects.toThrow('another command has created a database');
  expect(readdirSync(join(home, 'postgres'))).toEqual(['data']);
});
