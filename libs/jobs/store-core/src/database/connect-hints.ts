import { getErrorMessage } from '@das/kernel';

const likePsql = 'add uselibpqcompat=true to get the weaker checks of psql';

/** Each pattern matches the code of an error, followed by its message. The first match counts. */
const hints: readonly (readonly [RegExp, string])[] = [
  [
    /^ERR_TLS_CERT_ALTNAME_INVALID/,
    `each sslmode verifies the name of the server here; in DAS_DATABASE_URL, use a name that its certificate contains, or ${likePsql}`,
  ],
  [
    /^(?:\w*(?:SELF_SIGNED|UNABLE_TO_VERIFY|UNABLE_TO_GET_ISSUER)|CERT_)/,
    `each sslmode verifies the certificate of the server here; in DAS_DATABASE_URL, set sslrootcert to the file of its CA, or ${likePsql}`,
  ],
  [
    /^(?:ENOENT|EACCES|EISDIR) .*, (?:open|read)\b/,
    'check the files that sslrootcert, sslcert and sslkey name in DAS_DATABASE_URL',
  ],
  [
    /does not support SSL/,
    'each sslmode requires TLS here; turn it on in Postgres, or on a trusted network set sslmode=disable in DAS_DATABASE_URL',
  ],
  [
    /^28000 .*(?:no encryption|SSL off|insecure)/,
    'the connection had no TLS; add sslmode=verify-full to DAS_DATABASE_URL, or permit this machine in pg_hba.conf',
  ],
  [
    /^42704 .*client_connection_check_interval/,
    'use Postgres 14 or newer; `das up` converts its own database if DAS_PG_BIN has the programs of such a version',
  ],
  [/^(?:28|3D000)/, 'check the user, the password and the database in DAS_DATABASE_URL, and pg_hba.conf of the server'],
];

/** Returns the next step after a failed connection, if its cause lasts until someone changes the URL or the server. */
export function findConnectHint(thrown: unknown): string | undefined {
  const text = `${(thrown as { code?: string } | null)?.code ?? ''} ${getErrorMessage(thrown)}`;
  return hints.find(([pattern]) => pattern.test(text))?.[1];
}
