import { SecretBox } from '@das/platform';
import { ScriptVariables, SecretMask } from './script-variables.js';

const key = 'sk-0123456789/abcdef"ghij';

describe('the mask of secrets', () => {
  const mask = new SecretMask([key, 'sk-0123', 'first line\nzweite Zeilé\n', '1']);

  it('hides each value and each of its lines, wherever the chunks end', () => {
    const spellings = `${key} ${JSON.stringify(key)} ?k=${encodeURIComponent(key)}`;
    const text = `1 ${spellings}\nfirst line\nzweite Zeilé\nsk-0123`;
    for (const encoding of ['utf8', 'latin1'] as const)
      for (let size = 1; size <= text.length; size += 1) {
        const stream = mask.createStream(encoding);
        const chunks =
          Buffer.from(text)
            .toString(encoding)
            .match(new RegExp(`.{1,${size}}`, 'gs')) ?? [];
        expect(chunks.map((chunk) => stream.add(chunk)).join('') + stream.end()).toBe(
          '1 *** "***" ?k=***\n***\n***\n***',
        );
      }
  });

  it('holds back no complete line', () => expect(mask.createStream().add('sk-\nsk-')).toBe('sk-\n'));

  it('hides values in a failure, also if the worker has cut them', () => {
    const failure = {
      code: 'ITEM_FAILED',
      message: `bad ${key.slice(0, 15)}...`,
      traceback: `... ${key.slice(4)}!`,
      hint: key,
    };
    expect(mask.hideInFailure(failure)).toEqual({
      code: 'ITEM_FAILED',
      message: 'bad ***...',
      traceback: '... ***!',
      hint: '***',
    });
  });
});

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
