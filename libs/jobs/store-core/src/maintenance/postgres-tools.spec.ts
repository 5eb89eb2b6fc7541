import { DatabaseClient } from '../database/database-client.js';
import { toLibpqVariables } from './postgres-tools.js';

const convert = (url: string) => toLibpqVariables(new DatabaseClient({ connectionString: url }), url);

it.each([
  ['postgres://ann:a%2Fb@[::1]:7/jobs', { PGHOST: '::1', PGPORT: '7', PGPASSWORD: 'a/b', PGSSLMODE: 'disable' }],
  ['postgres://ann:b@/jobs?host=%2Frun%2Fpg', { PGHOST: '/run/pg', PGUSER: 'ann', PGDATABASE: 'jobs' }],
  ['postgres://a@h/d?ssl=true', { PGSSLMODE: 'verify-full' }],
  ['postgres://a@h/d?sslmode=verify-full&sslrootcert=/dev/null', { PGSSLROOTCERT: '/dev/null' }],
  ['postgres://a@h/d?sslmode=require', { PGSSLMODE: 'verify-full' }],
  ['postgres://a@h/d?sslrootcert=system', { PGSSLMODE: 'verify-full', PGSSLROOTCERT: expect.stringMatching(/^\/etc/) }],
  ['postgres://a@h/d?sslmode=no-verify', { PGSSLMODE: 'require', PGSSLROOTCERT: undefined }],
  ['postgres://a@h/d?uselibpqcompat=true&sslmode=require&sslrootcert=/dev/null', { PGSSLMODE: 'verify-ca' }],
])('lets libpq connect to %s as the driver does', (url, variables) => expect(convert(url)).toMatchObject(variables));
