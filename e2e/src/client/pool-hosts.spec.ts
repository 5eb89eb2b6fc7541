// @tier release
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { SshSite } from '../ssh/site.js';
import { writeFiles } from '../support/harness.js';
import { misbehavingProject } from './misbehaving-programs.js';
import { Project } from './project.js';

const site = new SshSite({ servers: ['m2'] });
const project = new Project(createTestFolder());

/** The laptop has no slot, and the server has one. So a call that hangs there blocks all others. */
const program = `
import { connect } from '@das-node/client';
const das = await connect({ hosts: ['0/:', '1/m2'] });
const agents = await das.pool(() => globalThis.agents).run();
const pool = das.pool(new URL('./module.js', import.meta.url));
const call = (action, signal) => pool.with({ signal }).run('default', { action, label: action }).catch(({ name }) => name);
const first = await call('identify');
await call('leaveRejection');
const stray = [(await call('meetStray')) === first, (await call('identify')) === first];
const stop = new AbortController();
const write = process.stdout.write.bind(process.stdout);
process.stdout.write = (text) => (text.includes('run hang') && stop.abort(), write(text));
const hang = [await call('hang', stop.signal), await call('readTenant')];
console.log(JSON.stringify({ agents, stray, hang }));`;

it('a pool on a host has the flags of the program, and recovers from a stray error and a call that hangs', async () => {
  await project.install();
  await writeFiles(project.folder, { ...misbehavingProject, 'hosts.js': program });
  const folder = join(site.laptop.options.homes, 'ada/app');
  await project.run(['sh', '-c', `cp -a . ${folder} && chown -R 1500 ${folder}`]);

  const { stdout, stderr } = await site.laptop.shell('cd app; node -r ./agent.cjs hosts.js');

  const outcomes = { agents: ['required'], stray: [true, false], hang: ['AbortError', 'none'] };
  expect({ stdout, stderr }).toMatchObject({ stdout: expect.stringContaining(JSON.stringify(outcomes)) });
  expect(stdout.match(/run (hang|meetStray)/g)).toEqual(['run meetStray', 'run hang']);
}, 600_000);
