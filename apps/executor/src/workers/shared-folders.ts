import { execFile } from 'node:child_process';
import { existsSync, realpathSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { ConfigError, type InvalidSetting, type Env, secretSettings } from '@das/platform';
import { findProgram, getUserFolder, listPrivatePlaces } from '@das/platform/basics';
import type { SandboxMode } from '@das/contracts';
import { isInsideFolder, listSystemSettings, systemPaths } from '@das/sandbox';
import { type ExecutorConfig, getCodeCacheFolder, getPipSources, getScratchFolder } from '../config.js';
import { FolderAccess } from '../folders/folder-access.js';

/** A path, and the setting that names it. */
type Setting = readonly [variable: string, path: string];

/**
 * Checks the folders that scripts can use. `programs` are the folders of the interpreter and its libraries.
 * Landlock cannot hide a folder within a permitted one. So a setting that would reveal a secret is refused in every sandbox mode, and
 * does not depend on which mode works today.
 * @throws ConfigError with all faults.
 */
export function checkSharedFolders(config: ExecutorConfig, env: Env, node: string, programs: readonly string[]): void {
  const readable = config.DAS_SCRIPT_READ_PATHS.map((path): Setting => ['DAS_SCRIPT_READ_PATHS', path]);
  const writable = config.DAS_SCRIPT_WRITE_PATHS.map((path): Setting => ['DAS_SCRIPT_WRITE_PATHS', path]);
  const shared = [...readable, ...writable];
  const allowedWrite = config.DAS_ALLOW_WRITE.map((path): Setting => ['DAS_ALLOW_WRITE', path]);
  const allowed = [...config.DAS_ALLOW_READ.map((path): Setting => ['DAS_ALLOW_READ', path]), ...allowedWrite];
  const secrets = config.DAS_SANDBOX === 'none' ? [] : listSecrets(config, env, node);
  const faults = [
    ...[...shared, ...allowed, ...toSettings({ DAS_PIP_SOURCE: getPipSources(config).findLinks })].flatMap(checkExists),
    ...shared.flatMap((folder) => checkHidesSecrets(folder, secrets)),
    ...[...shared, ...allowed].flatMap((folder) => checkNotReplaceable(folder, [...writable, ...allowedWrite])),
    ...checkOutsidePrograms(secrets, [...systemPaths, ...programs]),
    ...secrets.flatMap(checkOutsideSettings),
  ];
  if (faults.length > 0) throw new ConfigError(faults);
}

/** Returns the rules for `--read` and `--write` on this node. */
export async function openFolderAccess(
  config: ExecutorConfig,
  env: Env,
  node: string,
  sandbox: SandboxMode,
): Promise<FolderAccess> {
  const secrets = listSecrets(config, env, node).map(([, path]) => resolve(path));
  // The home of `das join` is in the home of `das up`, which can contain a token too.
  const outer = basename(dirname(config.DAS_HOME)) === 'hosts' ? [resolve(config.DAS_HOME, '../..')] : [];
  const rules = {
    permitsOwn: config.DAS_ALLOW_OWN === 'true',
    read: [...config.DAS_ALLOW_READ, ...config.DAS_SCRIPT_READ_PATHS],
    write: [...config.DAS_ALLOW_WRITE, ...config.DAS_SCRIPT_WRITE_PATHS],
    hidden: [...outer, ...secrets],
    canShow: sandbox !== 'bwrap' || (await canBindHandles(env)),
    canHide: sandbox === 'bwrap',
    mounted: { readable: [...systemPaths, ...config.DAS_SCRIPT_READ_PATHS], writable: config.DAS_SCRIPT_WRITE_PATHS },
  };
  return FolderAccess.open(rules, getUserFolder(env), () => listPrivatePlaces(env));
}

/** Returns false if bubblewrap is known to lack the option with which it mounts an open folder. */
const canBindHandles = (env: Env): Promise<boolean> =>
  promisify(execFile)(findProgram('bwrap', env['PATH']) ?? 'bwrap', ['--help'], { env }).then(
    ({ stdout }) => stdout.includes('--bind-fd'),
    () => true,
  );

/** Returns the places with the token, the keys, and the data of all jobs. */
const listSecrets = (config: ExecutorConfig, env: Env, node: string): Setting[] =>
  toSettings({
    DAS_HOME: config.DAS_HOME,
    DAS_TOKEN_FILE: env['DAS_TOKEN_FILE'],
    DAS_AUTHORITY: env['DAS_AUTHORITY'],
    DAS_CREDENTIAL_FILE: env['DAS_CREDENTIAL_FILE'],
    DAS_GOSSIP_KEYRING_FILE: env['DAS_GOSSIP_KEYRING_FILE'],
    ...Object.fromEntries(secretSettings.map((name) => [`${name}_FILE`, env[`${name}_FILE`]])),
    DAS_TLS_KEY: env['DAS_TLS_KEY'],
    DAS_OBJECTS: isAbsolute(config.DAS_OBJECTS ?? '') ? config.DAS_OBJECTS : undefined,
    DAS_SCRATCH: getScratchFolder(config, node),
    DAS_CODE_CACHE: getCodeCacheFolder(config, node),
  });

const toSettings = (paths: Env): Setting[] =>
  Object.entries(paths).flatMap(([variable, path]) => (path ? [[variable, path] as const] : []));

const checkExists = ([variable, path]: Setting): InvalidSetting[] =>
  existsSync(path)
    ? []
    : [{ variable, message: `${path} does not exist or is not accessible; create it, or correct the setting` }];

function checkHidesSecrets([variable, path]: Setting, secrets: readonly Setting[]): InvalidSetting[] {
  const found = secrets.find(([, secret]) => contains(path, secret) || contains(secret, path));
  if (found === undefined) return [];
  const problem = `${path} would show scripts the private files of the cluster in ${resolve(found[1])}`;
  return [
    { variable, message: `${problem}; name only the folders that scripts need, or set ${found[0]} to another place` },
  ];
}

/** A script could replace a folder below a writable one by a link to any other folder. Later workers would then get that folder. */
function checkNotReplaceable([variable, path]: Setting, writable: readonly Setting[]): InvalidSetting[] {
  const [, parent] = writable.find(([, folder]) => contains(folder, dirname(path))) ?? [];
  if (parent === undefined) return [];
  return [
    {
      variable,
      message: `${path} is in the writable folder ${parent}, so scripts could replace it; remove it from the setting`,
    },
  ];
}

function checkOutsidePrograms(secrets: readonly Setting[], programs: readonly string[]): InvalidSetting[] {
  for (const [variable, path] of secrets) {
    const folder = programs.find((program) => contains(program, path));
    const problem = `${resolve(path)} is in ${folder}, which scripts can read because it contains programs and libraries`;
    if (folder !== undefined) return [{ variable, message: `${problem}; choose a place outside of that folder` }];
  }
  return [];
}

/** The rules for /etc cannot recognize a file that contains only a token. */
function checkOutsideSettings([variable, path]: Setting): InvalidSetting[] {
  const target = followLinks(resolve(path));
  if (!listSystemSettings(false).some((shown) => isInsideFolder(target, shown.path))) return [];
  const problem = `scripts can read ${target}, like all settings that every user may read`;
  return [{ variable, message: `${problem}; run chmod o-rwx ${target}, or choose another place` }];
}

/** Returns true if `path` is in `folder`, as they are written or after their links are followed. */
const contains = (folder: string, path: string): boolean =>
  listForms(folder).some((outer) => outer === '/' || listForms(path).some((inner) => isInsideFolder(inner, outer)));

const listForms = (path: string): string[] => [resolve(path), followLinks(resolve(path))];

/** Follows the links in an absolute path, whose last parts need not exist yet. */
const followLinks = (path: string): string =>
  existsSync(path) ? realpathSync(path) : join(followLinks(dirname(path)), basename(path));
