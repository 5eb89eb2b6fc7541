import { ensureToken } from '@das/cluster-home';
import { createTestFolder } from '@das/testing/folder';
import { replaceHomeSecrets } from './replace-secrets.js';

it('repeats an interrupted rotation with the same tokens, because the database may have the new one', async () => {
  const options = { home: createTestFolder(), env: {}, now: 0 };
  const { token } = await ensureToken(options.home, undefined);
  const change = jest.fn<Promise<void>, [string, string]>().mockRejectedValueOnce(new Error('no reply'));
  await expect(replaceHomeSecrets(options, change)).rejects.toThrow('no reply');
  await replaceHomeSecrets(options, change);
  const tokens = [token, (await ensureToken(options.home, undefined)).token];
  expect(change.mock.calls).toEqual([tokens, tokens]);
  expect(tokens[1]).not.toBe(token);
});
