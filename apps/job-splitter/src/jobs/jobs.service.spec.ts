import { limits } from '@das/contracts';
import type { StoreClient } from '@das/store-client';
import { FakeClock } from '@das/testing';
import type { ApiSettings } from '../shared/config.js';
import type { HeartbeatsService } from '../shared/heartbeats.service.js';
import { JobsService } from './jobs.service.js';
import type { WaitingReasonsService } from './waiting-reasons.service.js';

describe('the parts of a job', () => {
  it('fit into a message, also with the reasons why they wait', async () => {
    const attempts = [{ reason: 'x'.repeat(900) }];
    const parts = Array.from({ length: 1_000 }, (_, i) => ({ part: `map:${i}-${i + 1}`, state: 'pending', attempts }));
    const store = { resolve: async () => 'j', ask: async () => ({ body: { parts, more: false } }) };
    const reasons = { findForPart: () => ({ waiting: { text: '\u0001'.repeat(300) } }) };
    const jobs = new JobsService(
      new FakeClock(),
      store as unknown as StoreClient,
      reasons as unknown as WaitingReasonsService,
      {} as HeartbeatsService,
      {} as ApiSettings,
      {} as never,
    );
    const page = await jobs.readParts('j', { limit: 1_000 });
    expect(Buffer.byteLength(JSON.stringify(page))).toBeLessThan(limits.payloadBytesMax);
    expect(page.next).toBe(parts[page.parts.length - 1]?.part);
  });
});
