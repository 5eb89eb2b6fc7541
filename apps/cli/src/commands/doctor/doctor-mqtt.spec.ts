import { judgeRequestTime } from './doctor-mqtt.js';

it('recommends set_tcp_nodelay only if a request takes as long as a delayed acknowledgement', () => {
  expect(judgeRequestTime('mqtt://b', 0.42)).toMatchObject({
    level: 'ok',
    says: 'a request through mqtt://b takes 0.4 ms',
  });
  const slow = judgeRequestTime('mqtt://b', 43);
  expect({ level: slow.level, says: slow.says }).toEqual({
    level: 'warning',
    says: expect.stringContaining('set_tcp_nodelay true'),
  });
});
