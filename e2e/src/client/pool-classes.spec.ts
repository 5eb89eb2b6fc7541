// @tier release
import { createTestFolder } from '@das/testing/folder';
import { addDasToPath } from '../support/das-on-path.js';
import { clusterForTests, userHome, writeFiles } from '../support/harness.js';
import { poolClassProject } from './pool-class-programs.js';
import { Project } from './project.js';

const waitMs = 300_000;
const running = clusterForTests({ nodes: 1, slots: 1, split: false });
const project = new Project(createTestFolder());

async function run(file: string, remedy = ''): Promise<Record<string, object>> {
  const env = { ...userHome, DAS_HOME: running.home, PATH: addDasToPath(project.folder), REMEDY: remedy };
  return JSON.parse(await project.run(['node', file], env)) as Record<string, object>;
}

beforeAll(async () => {
  await project.install();
  await writeFiles(project.folder, poolClassProject);
  project.link('@nestjs/common', '@nestjs/core', '@nestjs/platform-express', 'reflect-metadata');
  project.link('class-transformer', 'decimal.js', 'luxon', 'typeorm');
}, waitMs);

describe('the classes of real libraries', () => {
  const refusal = (name: string, consequence: string): unknown =>
    expect.stringMatching(new RegExp(`^500 .*registerClass\\(${name}\\).*${consequence}`, 's'));
  const missing: unknown = expect.stringMatching(/^500 .*Could not find any entity/s);

  it(
    'are refused with a remedy',
    async () => {
      const { local, pool, job } = await run('responses.js');
      const expected = {
        user: refusal('User', 'The method has run'),
        total: refusal('Order', 'Nothing has run'),
        year: refusal('DateTime', 'Nothing has run'),
        decimal: refusal('Decimal', 'Nothing has run'),
        missing,
      };
      expect({ local, pool, job }).toEqual({ local: expected, pool: expected, job: expected });
    },
    waitMs,
  );

  it(
    'give the responses of the provider itself after the remedy',
    async () => {
      const { direct, local, pool, job } = await run('responses.js', 'registered');
      expect(direct).toMatchObject({
        user: '200 {"id":1,"name":"Ada"}',
        total: '200 1000',
        missing: expect.stringMatching(/^404/),
      });
      // The error of an item is the failure of a job, which keeps only its text.
      expect({ local, pool, job }).toEqual({ local: direct, pool: direct, job: { ...direct, missing } });
    },
    waitMs,
  );
});

it(
  'does not retry a refused result or `Fail` from the package',
  async () => {
    const containTwice = (text: string): unknown[] => Array(2).fill(expect.stringContaining(text));
    expect(await run('retries.js')).toEqual({
      script: expect.stringContaining('Fail: attempt 1'),
      error: containTwice('attempt 2'),
      fail: containTwice('attempt 1'),
      result: containTwice('result.attempt1 cannot be sent'),
    });
  },
  waitMs,
);
