import { Fault } from '@das/contracts';
import { firstValueFrom } from 'rxjs';
import { StatusFilter } from './status.filter.js';

describe('the status of a failed call', () => {
  const filter = new StatusFilter(undefined as never, () => 'id');

  // grpc-js encodes the details with encodeURI, which throws for half of a surrogate pair. Clients refuse trailers above 8 KiB.
  it.each([
    ['half of a character', `no node ${'😀'.slice(0, 1)}`],
    ['a long text', `no node ${'😀'.repeat(100_000)}`],
  ])('fits into a trailer if the message contains %s', async (_, message) => {
    const failed = firstValueFrom(filter.catch(new Fault('NODE_NOT_FOUND', message)));
    const { details } = await failed.catch((status: { details: string }) => status);
    expect(details).toMatch(/^no node /);
    expect(encodeURI(details).length).toBeLessThan(7_000);
  });
});
