import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Context } from '../../context.js';
import { createValueError } from '../../core/parse.js';
import { resolveNodePath } from '../../input/node-paths.js';
import { checkNodeVariables } from '../../input/variables.js';
import type { StartOptions } from './up-options.js';

/**
 * Turns options such as `--gpus` and `--env` into their settings. So they are saved, and reach the nodes, like all other settings.
 * @throws UsageError.
 */
export function withNodeSettings<Options extends StartOptions>(context: Context<Options>): Context<Options> {
  const { options, io } = context;
  const { gpus, env, allowRead, allowWrite } = options;
  checkNodeVariables(env ?? [], io.env);
  const settings = {
    ...resolvePaths(context),
    ...(gpus !== undefined && { DAS_GPUS: gpus || 'none' }),
    ...(options.outboundOnly && { DAS_GOSSIP_NETWORK: 'bus' }),
    ...(options.tlsName && { DAS_TLS_NAMES: options.tlsName.join(',') }),
    ...(env && { DAS_SCRIPT_ENV: env.join(',') }),
    ...(allowRead && { DAS_ALLOW_READ: formatFolders(allowRead, '--allow-read', context) }),
    ...(allowWrite && { DAS_ALLOW_WRITE: formatFolders(allowWrite, '--allow-write', context) }),
  };
  return { ...context, io: { ...io, env: { ...io.env, ...settings } } };
}

/** Returns absolute paths, because the next start can use the saved settings in another folder. */
function resolvePaths({ io }: Context): Record<string, string> {
  const files = Object.entries(io.env).filter(([name]) =>
    /^DAS_(?:TLS_CERT|TLS_KEY|\w+_CA|PG_BIN|SERVER_BIN|(?:DATABASE_URL|NATS_TOKEN|INITIAL_CONFIG)_FILE)$/.test(name),
  );
  return Object.fromEntries(files.flatMap(([name, path]) => (path ? [[name, resolve(io.cwd, path)]] : [])));
}

function formatFolders(given: readonly string[], flag: string, { io }: Context): string {
  const paths = given.map((path) => resolveNodePath(path, io));
  const wrong = paths.find((path) => path === '/' || path.includes(',') || !existsSync(path));
  if (wrong === undefined) return paths.join(',');
  throw createValueError(wrong, 'a folder for jobs', flag, 'an existing folder below /, without a comma');
}
