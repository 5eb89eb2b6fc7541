import { parseNodeId } from '@das/kernel';
import { dropMissingInstances, formatInstances, summarizeServices } from './instances.js';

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

it('counts the instances of a missing service as lost, but the election only on the node that misses it', () => {
  const services = ['election', 'telemetry', 'executor'];
  const nodes = ['a', 'b'].map((name) => ({ name, state: 'alive' as const, services }));
  const summaries = summarizeServices(nodes);
  const found = { node: parseNodeId('b'), missing: ['election' as const, 'telemetry' as const] };
  const texts = dropMissingInstances(summaries, found).map((one) => [one.service, formatInstances(one)]);
  expect(Object.fromEntries(texts)).toMatchObject({
    election: 'a; lost on b',
    telemetry: 'none; lost on a, b',
    executor: 'a, b',
  });
  expect(dropMissingInstances(summaries, undefined)).toEqual(summaries);
});
