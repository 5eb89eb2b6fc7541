import { SecretMask, listMaskedNames } from './secret-mask.js';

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

  it('omits the variables that the job itself lists as no secrets', () => {
    const variables = { STAGE: 'production', KEY: key, TZ: 'Europe/Rome', DAS_UNMASKED_VARIABLES: 'STAGE' };
    expect(listMaskedNames(variables)).toEqual(['KEY']);
    expect(listMaskedNames(variables, ['STAGE'])).toEqual(['STAGE']);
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
