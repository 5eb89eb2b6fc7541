import { readFileSync } from 'node:fs';
import { DasError, getErrorMessage } from '@das/kernel';
import type { z } from 'zod';

export type Env = Readonly<Record<string, string | undefined>>;

/** An invalid setting. */
export interface InvalidSetting {
  readonly variable: string;
  readonly message: string;
}

/**
 * Thrown if settings are invalid. `faults` contains all of them. The service did not start. Correct the environment and start the service
 * again.
 */
export class ConfigError extends DasError {
  readonly code = 'CONFIG_INVALID';
  readonly retryable = false;
  constructor(readonly faults: readonly InvalidSetting[]) {
    super(faults.map(({ variable, message }) => `${variable}: ${message}`).join('\n'), {
      hint: 'docs/reference/settings.md lists every setting',
    });
  }
}

/** Settings whose value can also be in the file that `<name>_FILE` names. The token has its own rules. */
export const secretSettings = [
  'DAS_DATABASE_URL',
  'DAS_NATS_TOKEN',
  'DAS_MQTT_PASSWORD',
  'DAS_INITIAL_CONFIG',
] as const;

/** Returns a setting. If it is not set, returns the text of the file `<name>_FILE`. @throws ConfigError if that file is unreadable or empty. */
export function readSecretSetting(env: Env, name: (typeof secretSettings)[number]): string | undefined {
  const path = env[`${name}_FILE`];
  return env[name] || (path ? readSecretFile(`${name}_FILE`, path) : undefined);
}

/** Returns the text of the file that a variable names. @throws ConfigError if it is unreadable, or if it is empty, then with `expected`. */
export function readSecretFile(variable: string, path: string, expected?: string): string {
  let text: string;
  try {
    text = readFileSync(path, 'utf8').trim();
  } catch (thrown) {
    throw new ConfigError([{ variable, message: `cannot be read: ${getErrorMessage(thrown)}` }]);
  }
  if (text !== '') return text;
  throw new ConfigError([{ variable, message: `${path} is empty${expected ? `; expected ${expected}` : ''}` }]);
}

/**
 * Reads the settings of a schema from the environment. An empty value counts as not set. The result is frozen.
 * @throws ConfigError with all invalid settings.
 */
export function loadConfig<Schema extends z.ZodType>(schema: Schema, env: Env): Readonly<z.output<Schema>> {
  const values = Object.fromEntries(Object.entries(env).filter(([, value]) => value !== undefined && value !== ''));
  const { shape = {} } = schema as { shape?: object };
  for (const name of secretSettings) if (name in shape) values[name] = readSecretSetting(env, name);
  const read = schema.safeParse(values);
  if (read.success) return Object.freeze(read.data);
  throw new ConfigError(
    read.error.issues.map((issue) => ({
      variable: issue.path.map(String).join('.') || 'settings',
      message: `${issue.message}${formatValue(values[String(issue.path[0])], String(issue.path[0]))}`,
    })),
  );
}

/** Formats the value for the message, unless the value could be a secret. */
function formatValue(value: string | undefined, name: string): string {
  if (value === undefined) return '';
  const isSecret = /PASSWORD|SECRET|(?:TOKEN|URL|CONFIG|ENDPOINT)$/.test(name) || value.includes('@');
  return isSecret ? '' : ` (given: ${JSON.stringify(value.slice(0, 80))})`;
}
