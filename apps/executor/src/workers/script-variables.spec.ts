import { SecretBox } from '@das/platform';
import { ScriptVariables } from './script-variables.js';

describe('the variables of a script', () => {
  const box = new SecretBox('token');
  const spec = { job: 'j-1', sealedEnv: box.seal('j-1', '{"B":"job"}') } as Parameters<ScriptVariables['open']>[0];

  it('come from the node and from the job', () =>
    expect(new ScriptVariables(['A', 'B'], { A: 'a', B: 'b', C: 'c' }, box).open(spec).env).toEqual({
      A: 'a',
      B: 'job',
    }));

  it('stop a node that lacks one', () => expect(() => new ScriptVariables(['A'], {}, box)).toThrow(/pass A .*not set/));

  it('are not omitted by a node with another token', () =>
    expect(() => new ScriptVariables([], {}, new SecretBox('other')).open(spec)).toThrow('token of this node'));
});
