import { type CommonConfig, loadTokens } from '../common-config.js';
import { SecretBox, deriveVariablesKey } from '../secret-box.js';
import { getCredentialPath, readCredential } from './credential-file.js';

/**
 * Derives the key for the variables of jobs, or returns undefined without a token. The token of NATS has priority, because all services
 * share it.
 * @throws ConfigError if the token file cannot be read.
 */
export function loadVariablesKey(config: CommonConfig): string | undefined {
  const { nats, rest } = loadTokens(config);
  const token = nats ?? rest;
  return token === undefined ? undefined : deriveVariablesKey(token);
}

/** Returns the box of a service, or undefined if the node has neither a credential nor a token. @throws ConfigError. */
export function loadSecretBox(config: CommonConfig): SecretBox | undefined {
  const path = getCredentialPath(config);
  const key = path === undefined ? loadVariablesKey(config) : readCredential(path).variablesKey;
  return key === undefined ? undefined : new SecretBox(key);
}
