import { existsSync } from 'node:fs';
import {
  type CommonConfig,
  type Env,
  type Logger,
  ConfigError,
  CredentialFile,
  SystemClock,
  getCredentialPath,
  keepRenewed,
  loadTokens,
  loadVariablesKey,
  readCredential,
  writeCredential,
} from '@das/platform';

/** If the node has the authority, writes its credential and renews it until the process exits. @throws ConfigError; StartError; Fault. */
export async function keepOwnCredential(config: CommonConfig, env: Env, log: Logger): Promise<void> {
  const path = getCredentialPath(config);
  const authority = config.DAS_AUTHORITY;
  if (authority === undefined || path === undefined) return;
  const write = () => writeOwnCredential(config, env, { path, authority });
  await write();
  keepRenewed(new CredentialFile(path), { clock: new SystemClock(), log }, write);
}

async function writeOwnCredential(
  config: CommonConfig,
  env: Env,
  { path, authority }: { path: string; authority: string },
): Promise<void> {
  const variablesKey = loadVariablesKey(config);
  if (variablesKey === undefined)
    throw new ConfigError([{ variable: 'DAS_TOKEN_FILE', message: 'required with DAS_AUTHORITY: the cluster token' }]);
  const { issueOwnCredential, listOwnHosts, loadAuthority } = await import('@das/authority');
  const urls = env['DAS_REST_URL']?.split(',').filter((url) => URL.canParse(url)) ?? [];
  const named = config.DAS_TLS_NAMES?.split(',').map((name) => name.trim()) ?? [];
  const hosts = await listOwnHosts(config.DAS_BIND, [
    ...urls.map((url) => new URL(url).hostname.replace(/^\[|\]$/g, '')),
    ...named,
  ]);
  const node = { name: config.DAS_NODE, hosts, earlier: existsSync(path) ? readCredential(path) : undefined };
  const like = { variablesKey, ...describeBus(config) };
  const terms = { now: new SystemClock().now(), lifetimeMs: config.DAS_CREDENTIAL_LIFETIME_MS, like };
  const credential = await issueOwnCredential(await loadAuthority(authority), node, terms);
  if (credential !== node.earlier) await writeCredential(path, credential);
}

function describeBus(config: CommonConfig): { natsJwt: string } | { busToken: string | undefined } {
  const { DAS_BUS_AUTH, DAS_MQTT_URL, DAS_NATS_TOKEN } = config;
  const { nats, rest } = loadTokens(config);
  // Every machine that joins gets a copy of `busToken`, so it must never be the token of the admin.
  const share = (password: string | undefined) => ({ busToken: password === rest ? undefined : password });
  if (DAS_MQTT_URL !== undefined) return share(config.DAS_MQTT_PASSWORD);
  const isShared = DAS_BUS_AUTH === undefined ? DAS_NATS_TOKEN !== undefined : DAS_BUS_AUTH === 'shared';
  return isShared ? share(nats) : { natsJwt: '' };
}
