import { FakeClock } from '@das/testing';
import { startRetirement } from './retirement.js';

function start() {
  const [clock, bus, revoke] = [new FakeClock(), { connected: true }, jest.fn()];
  const retireNodes = jest.fn().mockResolvedValue({ keys: [] });
  startRetirement({ bus, clock, revoke, log: { warn: jest.fn() }, store: { retireNodes } });
  const passRounds = async (rounds: number): Promise<unknown> => {
    for (let round = 0; round < rounds; round += 1) await clock.advanceAsync(15_000);
    return retireNodes.mock.lastCall[0];
  };
  return { bus, revoke, retireNodes, passRounds };
}

it('records a revocation only after the broker has confirmed it', async () => {
  const { revoke, retireNodes, passRounds } = start();
  retireNodes.mockResolvedValueOnce({ keys: ['key'] });
  revoke.mockRejectedValueOnce(new Error('no broker'));
  expect(await passRounds(2)).toEqual({ revoked: [] });
  expect(await passRounds(1)).toEqual({ revoked: ['key'] });
});

it('removes silent nodes only after ten minutes without an outage', async () => {
  const { bus, retireNodes, passRounds } = start();
  expect(await passRounds(40)).not.toHaveProperty('silentMs');
  retireNodes.mockRejectedValueOnce(new Error('no database'));
  expect(await passRounds(41)).not.toHaveProperty('silentMs');
  expect(await passRounds(1)).toHaveProperty('silentMs', 600_000);
  bus.connected = false;
  expect(await passRounds(2)).not.toHaveProperty('silentMs');
});
