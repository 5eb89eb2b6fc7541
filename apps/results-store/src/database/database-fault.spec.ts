import { toDatabaseFault } from './database-fault.js';

describe('a database that cannot be reached', () => {
  it.each(['ECONNREFUSED', 'ECONNRESET', 'ENOENT', 'EACCES', 'EAGAIN', '57P03', '53300'])(
    'is unavailable, so the request is repeated: %s',
    (code) => {
      const error = Object.assign(new Error(`connect ${code} /run/das/.s.PGSQL.5432`), { code });
      expect(toDatabaseFault(error)).toMatchObject({ code: 'STORE_UNAVAILABLE' });
    },
  );

  it('is not reported if a statement is invalid', () => {
    const error = Object.assign(new Error('syntax error'), { code: '42601' });
    expect(toDatabaseFault(error)).toBe(error);
  });
});
