import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type Ended, startProcess } from '../support/command-line.js';
import { addDasToPath } from '../support/das-on-path.js';
import { dasProgram, repository } from '../support/harness.js';

const typescript = `
const { connect } = await import(${JSON.stringify(join(repository, 'sdk/typescript/dist/index.js'))});
await connect().then((das) => das.close(), (error) => {
  console.error(error.message, error.hint ?? error.details?.hint ?? error.problem?.hint ?? '');
  process.exitCode = 1;
});`;
const python = `
from das_node._client.api.connection import Connection
from das_node._client.api.discovery import find_cluster
Connection(find_cluster()).list_nodes()`;

/** Each command lists the nodes. */
const commands = {
  cli: [process.execPath, dasProgram, 'nodes'],
  typescript: [process.execPath, '--input-type=module', '-e', typescript],
  python: ['/usr/bin/python3', '-B', '-c', python],
};

/** Runs a program as a user whose home folder is `folder`, and who has only these variables. */
export function runAsUser(
  words: string[],
  folder: string,
  env: NodeJS.ProcessEnv = {},
  input?: string,
): Promise<Ended> {
  const own = { PATH: process.env['PATH'], HOME: folder, PYTHONPATH: join(repository, 'sdk/python/src') };
  return startProcess(words, folder, { ...own, ...env }, input).ended;
}

/** Connects with each client. All must succeed or, with `error`, fail with this text. */
export async function expectClients(folder: string, env: NodeJS.ProcessEnv, error?: RegExp): Promise<void> {
  const PATH = addDasToPath(folder);
  const ends = await Promise.all(
    Object.entries(commands).map(async ([client, words]) => {
      const { code, stderr } = await runAsUser(words, folder, { PATH, ...env });
      return { client, failed: code !== 0, stderr };
    }),
  );
  const stderr: unknown = error === undefined ? '' : expect.stringMatching(error);
  expect(ends).toEqual(Object.keys(commands).map((client) => ({ client, failed: error !== undefined, stderr })));
}

/** Writes NAME.crt and NAME.key to `folder`, and returns their contents. Without `ca`, the certificate is a CA. */
export async function createCertificate(
  folder: string,
  name: string,
  {
    ca,
    days = 2,
    host = 'IP:127.0.0.1',
    key = 'ec -pkeyopt ec_paramgen_curve:P-256',
  }: { ca?: string; days?: number; host?: string; key?: string } = {},
): Promise<{ cert: string; key: string }> {
  const request = `openssl req -new -newkey ${key} -noenc -subj /CN=${name} -keyout ${name}.key`;
  const line =
    ca === undefined
      ? `${request} -x509 -days ${days} -addext keyUsage=critical,keyCertSign -out ${name}.crt`
      : `${request} -addext subjectAltName=${host} | openssl x509 -req -copy_extensions copy -days ${days} -CA ${ca}.crt -CAkey ${ca}.key -out ${name}.crt`;
  await promisify(execFile)('/bin/sh', ['-c', line], { cwd: folder });
  const read = (extension: string): Promise<string> => readFile(join(folder, `${name}.${extension}`), 'utf8');
  return { cert: await read('crt'), key: await read('key') };
}
