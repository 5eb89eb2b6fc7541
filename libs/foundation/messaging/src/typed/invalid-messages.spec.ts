import { Fault } from '@das/contracts';
import { FakeClock } from '@das/testing';
import { InvalidMessageLog } from './invalid-messages.js';

it('writes a short line, however long the sender has made its name and its keys', () => {
  const warn = jest.fn();
  const long = 'x'.repeat(400_000);
  const log = new InvalidMessageLog({ warn, error: jest.fn() }, new FakeClock());
  log.report('announcement', 'execution.heartbeat', long, new Fault('REQUEST_INVALID', long, { field: long }));
  expect(warn).toHaveBeenCalledTimes(1);
  expect(JSON.stringify(warn.mock.calls).length).toBeLessThan(2_000);
});
