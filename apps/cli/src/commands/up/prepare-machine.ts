import type { Homes } from '@das/cluster-home';
import { succeeds } from '@das/kernel';
import {
  type Env,
  StartError,
  SystemClock,
  findProgram,
  listProgramFolders,
  readSecretSetting,
} from '@das/platform/basics';
import {
  PostgresMissingError,
  convertPostgres,
  createToolFinder,
  findHomePostgres,
  planPostgresConversion,
} from '@das/embedded-servers';
import type { Context } from '../../context.js';
import { ExitError, exitCodes } from '../../errors.js';
import { hasSlots } from '../../output/cluster/start-warnings.js';

/** A server machine finds its own NATS, because it needs a newer one. */
type Command = keyof Homes | 'server';

/** Why this system cannot run a node, and what the user can do. Undefined on Linux, which includes WSL 2. */
export function describeUnsupportedSystem(): { message: string; hint: string } | undefined {
  if (process.platform === 'linux') return undefined;
  const local = process.platform === 'win32' ? 'in WSL 2' : 'in a Linux virtual machine or container';
  return {
    message: 'a node runs only on Linux; on this system, das is a client of a cluster elsewhere',
    hint: `run \`das up --bind ADDR\` on a Linux machine, and set DAS_URL and DAS_TOKEN here; or run das ${local}`,
  };
}

/**
 * Checks that this machine can run the nodes of `das up` or `das join`, and downloads missing programs if it may. The data in `home`
 * determines the version of Postgres.
 * @throws StartError.
 */
export async function prepareMachine(context: Context, command: Command, home?: string): Promise<void> {
  const unsupported = describeUnsupportedSystem();
  if (unsupported) throw new StartError(unsupported.message, { hint: unsupported.hint });
  const missing = await listMissingPrograms(context.io.env, command, home);
  // Without bubblewrap, a node uses Landlock.
  if (missing.every((name) => name === 'bubblewrap')) return;
  const { installMissing } = await import('./install-missing.js');
  await installMissing(context, missing, { isAllowed: context.io.isClone === true });
}

/** The version of Postgres for new data. */
const postgresVersion = 17;

/**
 * Returns the programs that the command would use, and that are not installed, with their names in libs/launcher/binary-installer/lock.json. A setting that
 * replaces a program is checked by its reader.
 */
export async function listMissingPrograms(env: Env, command: Command, home?: string): Promise<string[]> {
  const path = env['PATH'] ?? '';
  const further = listProgramFolders(env);
  const isSet = (...names: string[]): boolean => names.some((name) => env[name]);
  const isFound = (name: string): boolean => findProgram(name, path, further) !== undefined;
  const usesPostgres = command !== 'join' && !isSet('DAS_DATABASE_URL', 'DAS_DATABASE_URL_FILE');
  const isReady = {
    python: isSet('DAS_PYTHON') || (await hasPython(path, further)),
    bubblewrap: !hasSlots(env) || ['landlock', 'none'].includes(env['DAS_SANDBOX'] ?? '') || isFound('bwrap'),
    'nats-server': command !== 'up' || isSet('DAS_NATS_URL', 'DAS_MQTT_URL') || isFound('nats-server'),
  };
  const others = Object.entries(isReady).flatMap(([name, ready]) => (ready ? [] : name));
  return [...(usesPostgres ? await listMissingPostgres(env, home) : []), ...others];
}

const listMissingPostgres = (env: Env, home: string | undefined): Promise<string[]> =>
  findHomePostgres(home, env).then(
    () => [],
    (thrown: unknown) =>
      thrown instanceof PostgresMissingError ? [`postgres-${thrown.version ?? postgresVersion}`] : [],
  );

async function hasPython(path: string, further: readonly string[]): Promise<boolean> {
  // The sandbox library is imported here, so that other commands do not have to load it.
  const { findPython } = await import('@das/sandbox');
  const isFound = (path: string) =>
    succeeds(findPython({ chosen: undefined, path, further, uid: undefined, clock: new SystemClock() }));
  // Any Python is enough here. The one of the system comes first, because the PATH may lead to a slow wrapper, such as that of pyenv.
  return (await isFound('')) || isFound(path);
}

/**
 * Converts the database of a stopped home, if its major version of Postgres is not the one to use (ADR 19).
 * @throws StartError, HomeInUseError; ExitError after an interrupt.
 */
export async function adaptToPostgres(context: Context, home: string): Promise<void> {
  const { io, clock } = context;
  if (readSecretSetting(io.env, 'DAS_DATABASE_URL') !== undefined) return;
  const conversion = await planPostgresConversion(home, io.env);
  if (conversion === undefined) return;
  const { copyDatabase } = await import('@das/store-core/maintenance');
  const abort = new AbortController();
  const stopListening = io.onInterrupt(() => abort.abort());
  const copy = (fromUrl: string, toUrl: string, file: string) =>
    copyDatabase(fromUrl, toUrl, file, { findTool: createToolFinder(io.env), signal: abort.signal });
  context.note(`converting the database from Postgres ${conversion.from.version} to ${conversion.to.version} …`);
  try {
    const old = await convertPostgres({ ...conversion, home, clock, copy });
    context.note(`converted; when you have checked your jobs, you can delete the old data in ${old}`);
  } catch (thrown) {
    if (!abort.signal.aborted) throw thrown;
  } finally {
    stopListening();
  }
  if (abort.signal.aborted) throw new ExitError(exitCodes.cancelled);
}
