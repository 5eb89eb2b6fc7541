import { spawn } from 'node:child_process';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { once } from 'node:events';
import { locateFile } from '@das/kernel/installation';
import { createTestFolder } from '@das/testing/folder';
import { readLoginVariables } from './login-variables.js';

/** Returns the variables with which boot.sh starts a node. */
async function boot(home: string, login: NodeJS.ProcessEnv, setup: string): Promise<Record<string, string>> {
  writeFileSync(join(home, 'node'), '#!/bin/sh\nenv', { mode: 0o755 });
  const { stdin, stdout } = spawn('sh', { env: { ...login, HOME: home, PATH: `${home}:/usr/bin:/bin` } });
  stdin.write(`MARK=mark NODE=lab SETUP='${setup}'\n${readFileSync(locateFile('libs/ssh/scripts/boot.sh'), 'utf8')}`);
  await once(stdout, 'readable');
  stdin.end('use das-1\nstart das-1 plan\n');
  return Object.fromEntries([...(await text(stdout)).matchAll(/^(\w+)=(.*)/gm)].map((match) => [match[1]!, match[2]!]));
}

it('returns the variables of the login after the setup, without those of das and of the session', async () => {
  const home = createTestFolder();
  const kept = { NODE_OPTIONS: '--odd', PYTHONHOME: '/python', TEXT: 'a=é\nb' };
  const login = { ...kept, PYTHONPATH: '/old', SSH_CLIENT: 'laptop', DAS_SLOTS: '2' };

  const env = await boot(home, login, 'PYTHONPATH=/new:$PYTHONPATH PATH=$PATH:/opt');

  const changed = { PYTHONPATH: '/new:/old', PATH: `${home}:/usr/bin:/bin:/opt` };
  expect(readLoginVariables(env)).toEqual({ ...kept, ...changed, HOME: home });
  const { NODE_OPTIONS, PYTHONHOME, PYTHONPATH } = env;
  expect({ NODE_OPTIONS, PYTHONHOME, PYTHONPATH }).toEqual({ PYTHONPATH: '/new:/old' });
  expect(statSync(env['DAS_LOGIN_FILE']!).mode & 0o777).toBe(0o600);
});

it('returns nothing on a node that is no SSH host', () => expect(readLoginVariables({ PATH: '/bin' })).toBeUndefined());
