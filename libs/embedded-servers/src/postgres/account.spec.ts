import { checkUserName } from './account.js';

describe('checkUserName', () => {
  it('accepts a user with a name', () => {
    expect(() => checkUserName(() => ({ username: 'anna' }))).not.toThrow();
  });

  it('explains that Postgres needs a user with a name', () => {
    const fail = (): never => {
      throw new Error('uv_os_get_passwd returned ENOENT');
    };
    expect(() => checkUserName(fail)).toThrow(/Postgres needs a user with a name, but the user ID \d+ has none/);
  });
});
