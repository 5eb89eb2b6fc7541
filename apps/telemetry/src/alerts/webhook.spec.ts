import type { Alert } from '@das/contracts';
import { FakeClock, createTestLog } from '@das/testing';
import { startTestServer } from '@das/testing/http';
import { Webhook } from './webhook.js';

const alert = { code: 'LEADER_MISSING', text: 'no leader', since: 0 } as Alert;

it.each([301, 302, 303, 307, 308])(
  'an alert that the status %i sends to a login page is not delivered',
  async (status) => {
    const url = await startTestServer((request, response) =>
      request.url === '/login' ? response.end('Sign in') : response.writeHead(status, { location: '/login' }).end(),
    );
    const logged: string[] = [];
    const log = createTestLog((line) => logged.push(line));
    expect(await new Webhook(`${url}/secret`, new FakeClock(), log).send([alert])).toEqual([]);
    expect(logged).toEqual([expect.stringContaining(`status ${status}, a redirect`)]);
  },
);
