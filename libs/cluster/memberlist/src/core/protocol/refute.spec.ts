import { getIncarnationMax } from './refute.js';
import { SingleNode } from '../../testing/single-node.fixture.js';

describe.each(['hearAlive', 'suspect', 'hearDead'] as const)('a false message (%s)', (hear) => {
  it.each(['me', 'a'])('cannot use up the incarnations of %s', (name) => {
    const one = new SingleNode();
    one.hearAlive('a');
    for (const incarnation of [2 ** 32 - 2, 2 ** 32 - 1]) one[hear](name, incarnation);
    expect(one.getMember(name)).toMatchObject({ state: 'alive', incarnation: 1 });
  });

  it('with the highest accepted incarnation can be refuted a second later', () => {
    const accused = new SingleNode();
    const other = new SingleNode();
    const highest = getIncarnationMax(0);
    other.hearAlive('a');
    other[hear]('a', highest);
    accused[hear]('me', highest);
    other.now += 1_000;
    other.hearAlive('a', accused.node.incarnation);
    expect(other.getMember('a')).toMatchObject({ state: 'alive', incarnation: highest + 1 });
  });
});
