import { StubCluster } from './testing/stub-cluster.js';

const stub = StubCluster.forTests();

async function printGroup(more: object): Promise<string | undefined> {
  const first = { item: 1, text: 'b', node: 'm2', part: 'map:1-2' };
  const group = { id: 'a'.repeat(12), code: 'COMMAND_FAILED', message: 'no b', numbers: [1, 4, 6], first, ...more };
  stub.routes['GET /v1/jobs/j-1/failures'] = (_, response) =>
    response.end(JSON.stringify({ groups: [group], more: 0 }));
  return (await stub.das(['failures', 'j-1'])).out.split('\n\n').at(0);
}

it('prints a message once if it applies to all items of a group', async () => {
  expect(await printGroup({ items: 3 })).toBe('3 items: no b\n  at: items 2, 5, 7 (the first on m2)\n  item: b');
});

it('prints each listed item with its own message if the messages differ', async () => {
  const printed = await printGroup({ items: 5, messages: ['no b', 'no e', 'no g'] });

  expect(printed?.split('\n')).toEqual([
    '5 items with similar errors:',
    '  item 2 (on m2): no b',
    '    input: b',
    '  item 5: no e',
    '  item 7: no g',
    '  and 2 more items',
  ]);
});
