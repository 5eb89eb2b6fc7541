import { formatInstances, summarizeServices } from './instances.js';

it('names a few instances of each service, and omits those that have left', () => {
  const summary = summarizeServices([
    ...[...'gfedcba'].map((name) => ({ name, state: 'alive' as const, services: ['executor'] })),
    { name: 'slow', state: 'suspect', services: ['results-store'] },
    { name: 'killed', state: 'dead', services: ['results-store', 'election'] },
    { name: 'stopped', state: 'left', services: ['results-store', 'telemetry'] },
  ]);
  expect(Object.fromEntries(summary.map((one) => [one.service, formatInstances(one)]))).toMatchObject({
    executor: 'a, b, c, d, e and 2 more',
    'results-store': 'slow; lost on killed',
    election: 'none; lost on killed',
    telemetry: 'none',
  });
});
