import { ClusterClient } from '@das/api-client';
import { api } from '@das/contracts';
import { SystemClock } from '@das/platform/basics';
import { startTestServer as serve } from '@das/testing/http';
import { readWholeLines } from './read-whole-lines.js';

it('the note about a lost node appears between two lines', async () => {
  let breakOff = (): void => undefined;
  const lost = await serve((_, response) => {
    response.write('10\n2');
    breakOff = () => void response.destroy();
  });
  const other = await serve((_, response) => response.end('10\n20\n'));
  let text = '';
  const client = new ClusterClient({ urls: [lost, other], token: 't' }, new SystemClock(), () => (text += 'note\n'));
  for await (const bytes of readWholeLines(client, api.getResults, { job: 'j-1' })) {
    text += Buffer.from(bytes).toString();
    breakOff();
  }
  expect(text).toBe('10\nnote\n20\n');
});
