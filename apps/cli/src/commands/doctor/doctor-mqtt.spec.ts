import { checkRequestLatency } from './doctor-mqtt.js';

it('recommends set_tcp_nodelay only if a request takes as long as a delayed acknowledgement', () => {
  expect(checkRequestLatency('mqtt://b', 0.42)).toMatchObject({
    level: 'ok',
    message: 'a request through mqtt://b takes 0.4 ms',
  });
  const slow = checkRequestLatency('mqtt://b', 43);
  expect({ level: slow.level, message: slow.message }).toEqual({
    level: 'warning',
    message: expect.stringContaining('set_tcp_nodelay true'),
  });
});
