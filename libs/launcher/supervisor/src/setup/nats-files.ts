import { X509Certificate, createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readdir } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { Authority } from '@das/authority';
import { listPermissions } from '@das/contracts';
import { ensureAuthority } from '@das/cluster-home';
import { ignoreMissing } from '@das/kernel';
import { type Env, StartError, computePin, replaceFile } from '@das/platform/basics';
import { requiredNatsSettings } from '@das/embedded-servers';
import { readIfPresent, toName, updateFile } from './files.js';

const text = JSON.stringify;
const routePort = 6222;
/** A restore leaves an empty file in this subfolder for each key that NATS must refuse. */
export const revokedFolder = 'revoked';

/** The place and time of a setup. */
interface NatsSetup {
  readonly authority: Authority;
  readonly folder: string;
  /** The paths at which the server sees the files of `folder` and its subfolder `accounts`. Default: the same paths. */
  readonly mounts?: Readonly<Record<'files' | 'accounts', string>>;
  /** ms since 1970. */
  readonly now: number;
}

const toServerPath = ({ folder, mounts }: NatsSetup, file: string): string =>
  join(mounts?.files ?? folder, basename(file));

/** Returns the configuration for a NATS server of the user, and writes its files to `folder`. Creates the authority if the home has none. @throws StartError. */
export async function setUpOwnNats(home: string, env: Env, folder: string, now: number): Promise<string> {
  const authority = await ensureAuthority(home, env, now);
  return writeConfiguration({ authority, folder, now }, 'nats', []);
}

/** Writes `<name>.conf` for each host. Several servers form a cluster. @throws StartError. */
export async function writeNatsFiles(setup: NatsSetup, hosts: readonly string[]): Promise<void> {
  for (const host of hosts) {
    // Clients count the servers that NATS announces. The address of a container can change, so each server announces its name.
    const announcement = `client_advertise: ${text(`${host}:4222`)}`;
    const routes = hosts.length > 1 ? [announcement, await renderRoutes(setup, host, hosts)] : [];
    // The monitoring port needs no credential, so scripts must not reach it.
    await writeConfiguration(setup, toName(host), [`server_name: ${text(host)}`, 'http: "127.0.0.1:8222"', ...routes]);
  }
}

/**
 * A newly signed account replaces the one that the server has stored, with its revocations. So the configuration is only rendered again if
 * its content changes, and only if the revocations can be taken over. Its first line identifies the authority and the content.
 */
async function writeConfiguration(setup: NatsSetup, name: string, own: readonly string[]): Promise<string> {
  const { authority, folder, mounts } = setup;
  const { readStoredAccounts, renderNatsAccess } = await import('@das/authority');
  const file = join(folder, `${name}.conf`);
  const accounts = join(folder, 'accounts');
  await mkdir(accounts, { recursive: true, mode: 0o700 });
  const identityFile = toServerPath(setup, await ensureIdentity(setup));
  const settings = [...own, ...requiredNatsSettings];
  const permissions = Object.keys(authority.nats.roles).map((role) => listPermissions(role as 'client'));
  const origin = `# Written by das cluster setup for ${computePin(authority.ca.certificate)}`;
  const stamp = `${origin}, ${createHash('sha256')
    .update(text([mounts ?? folder, settings, permissions]))
    .digest('base64url')}`;
  const earlier = await readIfPresent(file);
  if (earlier?.startsWith(stamp)) return earlier;
  const otherFolders = (await readdir(accounts)).map((server) => join(accounts, server));
  if (earlier?.startsWith(origin) && (await readStoredAccounts(authority, otherFolders)).length === 0)
    throw new StartError(`${file} must change, but ${accounts} lacks the list of removed nodes`, {
      hint: `copy this folder from the NATS server; if the server has never run, delete ${file}`,
    });
  const paths = {
    accountsFolder: join(mounts?.accounts ?? accounts, name),
    otherFolders,
    keyFile: identityFile,
    certificateFile: identityFile,
  };
  const revoked = await readdir(join(folder, revokedFolder)).catch(ignoreMissing);
  const configuration = `${[stamp, ...settings, await renderNatsAccess(authority, paths, revoked)].join('\n')}\n`;
  await replaceFile(file, configuration);
  return configuration;
}

/** Returns the file with the certificate and the key for clients. One file cannot be left half written. */
async function ensureIdentity({ authority, folder, now }: NatsSetup): Promise<string> {
  const file = join(folder, 'bus.pem');
  const earlier = await readIfPresent(file);
  if (earlier && new X509Certificate(earlier).verify(new X509Certificate(authority.ca.certificate).publicKey))
    return file;
  const { certificate, key } = await (await import('@das/authority')).issueBusIdentity(authority, now);
  await replaceFile(file, certificate + key);
  return file;
}

async function renderRoutes(setup: NatsSetup, host: string, hosts: readonly string[]): Promise<string> {
  const { folder, now } = setup;
  const file = join(folder, 'routes.pem');
  const caFile = join(folder, 'routes-ca.crt');
  const earlier = await readIfPresent(file);
  if (!earlier || !existsSync(caFile) || !hosts.every((name) => new X509Certificate(earlier).checkHost(name))) {
    const { certificate, key, ca } = await (await import('@das/authority')).issueRouteIdentity(hosts, now);
    await mkdir(folder, { recursive: true, mode: 0o700 });
    await updateFile(caFile, [ca]);
    await replaceFile(file, certificate + key);
  }
  const routes = hosts.filter((other) => other !== host).map((other) => `tls://${other}:${routePort}`);
  const [identity, trusted] = [file, caFile].map((path) => text(toServerPath(setup, path)));
  const tls = `tls { cert_file: ${identity}, key_file: ${identity}, ca_file: ${trusted}, timeout: 10 }`;
  return `cluster { name: das, port: ${routePort}, routes: ${text(routes)}, ${tls} }`;
}
