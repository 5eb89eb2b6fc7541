import { FakeClock } from '@das/testing';
import { RetentionTimerService } from './retention-timer.service.js';

const job = 'job-1';

describe('the retention timer', () => {
  it('runs once a minute with the current policy, never twice at the same time, and continues after a failure', async () => {
    const clock = new FakeClock();
    const rounds: ((deleted: string[] | Error) => void)[] = [];
    const policies = { read: async () => ({ 'job-retention': `${rounds.length + 1}h` }) };
    const retention = {
      deleteOld: (keptMs: number) =>
        new Promise<string[]>((resolve, reject) => {
          expect(keptMs).toBe((rounds.length + 1) * 3_600_000);
          rounds.push((deleted) => (deleted instanceof Error ? reject(deleted) : resolve(deleted)));
        }),
    };
    const logged: string[] = [];
    const log = {
      info: (_: object, message: string) => void logged.push(message),
      warn: (_: object, message: string) => void logged.push(message),
    };
    const timer = new RetentionTimerService(retention as never, policies as never, clock, log);
    timer.onModuleInit();
    await clock.advanceAsync(180_000);
    expect(rounds).toHaveLength(1);
    rounds[0]!(new Error('unavailable'));
    await clock.advanceAsync(60_000);
    expect(rounds).toHaveLength(2);
    rounds[1]!([job]);
    await timer.onApplicationShutdown();
    expect(logged).toEqual(['old jobs could not be deleted; retrying in a minute', 'deleted old jobs']);
    expect(clock.pending).toBe(0);
  });
});
