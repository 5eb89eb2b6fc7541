import { closeSync, constants, existsSync, openSync, readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { isAbsolute, join, resolve } from 'node:path';
import { DasError, UsageError, getErrorMessage, redactUrls, trimTrailingSlashes } from '@das/kernel';
import { type Trust, computePin, splitPin } from '@das/platform/basics';
import { createHomeAgent, findPinnedCa, readCaFile } from './trust.js';
import { checkNotElsewhere, findSupervisor, getStateFile, listRunningUrls, readState } from '../files/cluster-state.js';
import { HomeAccessError, checkHome } from '../files/home-access.js';
import { readHomeRecord } from '../files/home-record.js';
import { type Login, getLoginFile, readLogin } from '../files/login.js';
import { findHostFolder, getJoinHome } from '../files/machine.js';
import { isAlive } from '../processes/process-identity.js';

/** The values of `--home` and `--url`. They take precedence over the environment. */
export interface EndpointOptions {
  readonly home?: string | undefined;
  readonly url?: string | undefined;
}

/** The environment and the working directory of a process. */
interface ProcessContext {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly cwd: string;
}

/** The folder in which a command looked for a local cluster. */
export interface Home {
  readonly path: string;
  /** True if the user specified the path with `--home` or `DAS_HOME`. */
  readonly named: boolean;
  /** The command that has saved its options in this home. `das run` may refuse to repeat it, so errors must not suggest `das run`. */
  readonly startedBy?: 'up' | 'join' | undefined;
  /** True if this machine has joined as a worker, which has no API. */
  readonly isWorker?: boolean;
  /** True if a supervisor runs in the home. Its nodes may still be starting, or waiting for other machines. */
  readonly isSupervised?: boolean;
}

/** The addresses of a cluster, its token, and how to recognize its nodes. */
export interface Endpoint extends Trust {
  readonly urls: readonly string[];
  readonly token: string | undefined;
  /** Where the token comes from: the name of a variable or a file. Error messages contain this name. */
  readonly tokenFrom?: string | undefined;
  /** True if `das login` has stored the addresses. */
  readonly isLogin?: boolean;
  /** The home folder that contains the addresses. Undefined if the user specified the addresses. */
  readonly home?: Home | undefined;
}

/** The homes in which `das up` and `das join` keep the token and the state of their nodes on this machine. */
export type Homes = Readonly<Record<'up' | 'join', string>>;

/**
 * Returns the paths of the home folders. Every command must get its home from this function, because it checks that no other user can write
 * to the folder. Such a user could obtain the token, or make a command stop the wrong process.
 * @throws HomeAccessError if another user owns the home or can write to it.
 */
export function resolveHomes(options: EndpointOptions, io: ProcessContext): Homes {
  const up = findHome(options, io);
  const homes = { up, join: getJoinHome(up) };
  checkHome(homes.up);
  checkHome(homes.join);
  return homes;
}

/**
 * Returns the home in which a client finds its cluster: the home of `das join` if its node runs here, otherwise the home of `das up`.
 * @throws HomeAccessError.
 */
export function resolveHome(options: EndpointOptions, io: ProcessContext): string {
  const homes = resolveHomes(options, io);
  return existsSync(getStateFile(homes.join)) ? homes.join : homes.up;
}

/**
 * Like {@link resolveHome}, but returns undefined if another user owns the home or can write to it. Commands that can work without a home
 * call this function.
 */
export function resolveOwnHome(options: EndpointOptions, io: ProcessContext): string | undefined {
  try {
    return resolveHome(options, io);
  } catch (thrown) {
    if (thrown instanceof HomeAccessError) return undefined;
    throw thrown;
  }
}

/** Never searches the current folder, because a download could then choose the cluster, its token and its settings (ADR 24). */
function findHome(options: EndpointOptions, { env, cwd }: ProcessContext): string {
  const given = options.home ?? env['DAS_HOME'];
  return given ? resolve(cwd, given) : getDefaultHome(env);
}

/** The folder follows the XDG Base Directory Specification. Each host has its own, because machines often share the folder of a user. */
function getDefaultHome({ XDG_STATE_HOME: state = '', HOME: user }: ProcessContext['env']): string {
  const base = isAbsolute(state) ? state : join(user || homedir(), '.local', 'state');
  return findHostFolder(join(base, 'das'));
}

/** Parses a list of base URLs, separated by commas. @throws UsageError. */
export function parseUrls(text: string): string[] {
  const urls = text.split(',').map((url) => trimTrailingSlashes(url.trim()));
  for (const url of urls) {
    if (!/^https?:\/\/[^\s/]+/.test(url) || url.includes('@'))
      throw new UsageError(`${JSON.stringify(redactUrls(url))} is not the URL of a node`, {
        field: 'DAS_URL',
        expected:
          'https://host:port or http://host:port, or several URLs separated by commas, without user and password',
      });
  }
  return urls;
}

/**
 * `das env` repeats the address of the home's own cluster in `DAS_LOCAL_URL`. That address means the home, whose cluster may have stopped
 * or changed its ports since then.
 */
const isUrlOfHome = ({ DAS_URL: url, DAS_LOCAL_URL: local }: ProcessContext['env']): boolean =>
  Boolean(url) && url === local;

/** Returns the addresses that the user has chosen with `--url` or `DAS_URL`, unless they mean the home. */
export const findGivenUrl = ({ url }: EndpointOptions, env: ProcessContext['env']): string | undefined =>
  (url ?? (isUrlOfHome(env) ? undefined : env['DAS_URL'])) || undefined;

/**
 * Returns the addresses, the token and the CA of a cluster. The addresses come from `--url` or `DAS_URL`, otherwise from the cluster that
 * runs in the home, otherwise from `das login`. The CA comes from the pin of the token, from `DAS_CA_FILE`, or from the place of the
 * addresses.
 * @throws UsageError, HomeAccessError, PinMismatchError; HomeInUseError if the cluster of the home runs on another machine.
 */
export async function resolveEndpoint(options: EndpointOptions, io: ProcessContext): Promise<Endpoint> {
  const given = findGivenUrl(options, io.env);
  const found = given ? await locateGiven(parseUrls(given), options, io) : await locateDefault(options, io);
  return addTrust(found, io.env);
}

/**
 * Separates the token from its pin, and selects the CA. Reads no home.
 * @throws UsageError, PinMismatchError.
 */
export async function addTrust(found: Endpoint, env: ProcessContext['env']): Promise<Endpoint> {
  const ca = (await readCaFile(env)) ?? found.ca;
  const { token, pin } = splitPin(found.token ?? '');
  if (pin === undefined || found.urls.length === 0) return { ...found, ca };
  const pinned = await findPinnedCa(found.urls, pin, ca).catch((thrown: unknown) => {
    if (thrown instanceof DasError || thrown instanceof UsageError) throw thrown;
    const reason = (thrown as NodeJS.ErrnoException).code ?? getErrorMessage(thrown);
    throw new Error(`no cluster at ${found.urls.join(', ')} (${reason}); check the address`, { cause: thrown });
  });
  return { ...found, token, ca: pinned };
}

/** Returns the login if a command without an address uses it: the home has no running cluster with a token. */
export async function findUsedLogin(options: EndpointOptions, io: ProcessContext): Promise<Login | undefined> {
  // `das env` has also set the token of the home, which the cluster of a login must not get.
  if (isUrlOfHome(io.env)) return undefined;
  const login = options.home === undefined ? await readLogin(io.env) : await findLoginOfJoined(options, io);
  const home = login && resolveOwnHome(options, io);
  if (home === undefined || resolveToken(home, io.env) === undefined) return login;
  return (await findSupervisor(home).catch(() => 'elsewhere')) === undefined ? login : undefined;
}

/** `--home` names a cluster. A home that has joined has no token, so it uses a login, but only one at that cluster. */
async function findLoginOfJoined(options: EndpointOptions, io: ProcessContext): Promise<Login | undefined> {
  const home = resolveOwnHome(options, io);
  if (home === undefined || resolveToken(home, {}) !== undefined) return undefined;
  const ca = await readHomeCa(getJoinHome(findHome(options, io)));
  if (ca === undefined) return undefined;
  const login = await readLogin(io.env);
  return login?.ca !== undefined && computePin(login.ca) === computePin(ca) ? login : undefined;
}

async function locateGiven(urls: string[], options: EndpointOptions, io: ProcessContext): Promise<Endpoint> {
  const { env } = io;
  const login = await readLogin(env);
  if (login && urls.every((url) => login.urls.includes(url))) return { ...toEndpoint(login, env), urls };
  // With a token in the environment, the command does not need the home. So it ignores the home of another user.
  const home = hasToken(env) ? resolveOwnHome(options, io) : resolveHome(options, io);
  const key = readKey(home ?? '', env);
  if (home === undefined || !urls.some((url) => url.startsWith('https:'))) return { urls, ...key };
  // Other addresses may lead to another cluster, or to a proxy with a public certificate.
  const ports = (await listRunningUrls(home)).map(getPort);
  return { urls, ...key, ca: urls.some((url) => ports.includes(getPort(url))) ? await readHomeCa(home) : undefined };
}

async function locateDefault(options: EndpointOptions, io: ProcessContext): Promise<Endpoint> {
  const { env } = io;
  const login = await findUsedLogin(options, io);
  if (login) return toEndpoint(login, env);
  const home = resolveHome(options, io);
  const state = await readState(home);
  const isSupervised = state !== undefined && (await isAlive(state.supervisor));
  const urls = (['localRest', 'rest'] as const).flatMap((key) => state?.nodes.flatMap((node) => node[key] ?? []) ?? []);
  if (urls.length === 0) await checkNotElsewhere(home);
  const homes = resolveHomes(options, io);
  const named = Boolean(options.home ?? env['DAS_HOME']);
  // In a container, both commands use one home.
  const hasJoined = home === homes.join && (home !== homes.up || (await readHomeRecord(home)).joined !== undefined);
  const running = hasJoined ? 'join' : 'up';
  const startedBy = urls.length > 0 ? running : await findSavedStart(homes);
  const isWorker = startedBy === 'join' && (await readHomeRecord(homes.join)).joined?.role === 'worker';
  const trust = {
    ca: state?.isLoopback && urls.length > 0 ? undefined : await readHomeCa(home),
    plainAgent: createHomeAgent(home),
  };
  return { urls, ...readKey(home, env), ...trust, home: { path: homes.up, named, startedBy, isWorker, isSupervised } };
}

/** Returns the certificate of the CA of a home, if it has one. */
export const readHomeCa = (home: string): Promise<string | undefined> =>
  readFile(join(home, 'ca.crt'), 'utf8').catch(() => undefined);

const getPort = (url: string): string | undefined => /:(\d+)$/.exec(url)?.[1];

const hasToken = (env: ProcessContext['env']): boolean => Boolean(env['DAS_TOKEN'] || env['DAS_TOKEN_FILE']);

const toEndpoint = (login: Login, env: ProcessContext['env']): Endpoint => ({
  ...login,
  isLogin: true,
  ...(hasToken(env) ? readKey('', env) : { tokenFrom: getLoginFile(env) }),
});

async function findSavedStart(homes: Homes): Promise<Home['startedBy']> {
  if ((await readHomeRecord(homes.join)).join !== undefined) return 'join';
  return (await readHomeRecord(homes.up)).up === undefined ? undefined : 'up';
}

const readKey = (home: string, env: ProcessContext['env']): Pick<Endpoint, 'token' | 'tokenFrom'> => ({
  token: resolveToken(home, env),
  tokenFrom: env['DAS_TOKEN'] ? 'DAS_TOKEN' : getTokenPath(home, env),
});

const getTokenPath = (home: string, env: ProcessContext['env']): string => env['DAS_TOKEN_FILE'] || join(home, 'token');

/**
 * Returns the token from `DAS_TOKEN`, the file `DAS_TOKEN_FILE`, or `<home>/token`. @throws UsageError if the file `DAS_TOKEN_FILE` cannot
 * be read.
 */
export function resolveToken(home: string, env: ProcessContext['env']): string | undefined {
  if (env['DAS_TOKEN']) return env['DAS_TOKEN'];
  const file = getTokenPath(home, env);
  try {
    // A link in a home could send another file of the user to a node. Mounted secrets, which DAS_TOKEN_FILE names, are often links.
    const descriptor = openSync(file, env['DAS_TOKEN_FILE'] ? 'r' : constants.O_NOFOLLOW);
    try {
      return readFileSync(descriptor, 'utf8').trim() || undefined;
    } finally {
      closeSync(descriptor);
    }
  } catch {
    if (env['DAS_TOKEN_FILE'])
      throw new UsageError(`the token file ${file} cannot be read`, { field: 'DAS_TOKEN_FILE' });
    return undefined;
  }
}
