/** Finds a cluster. The command `das` does all that needs a home or a login. */
import { NoClusterError } from '@das/api-client';
import { type Credentials, addTrust, askDas, findGivenUrl, parseUrls, resolveToken } from '@das/cluster-home';
import { getErrorMessage } from '@das/kernel';
import { splitPin } from '@das/platform/basics';
import type { ConnectOptions } from '../types.js';

export type Env = Readonly<Record<string, string | undefined>>;

/**
 * Returns the cluster of `DAS_URL`, or else the one that `das` uses, which starts if necessary and permitted.
 * @throws NoClusterError, UsageError, TypeError.
 */
export async function findCluster(env: Env, options: ConnectOptions): Promise<Credentials> {
  const { onNote } = options;
  const autoStart = mayStartCluster(env, options);
  const ask = () =>
    askDas([], env, onNote).catch((thrown: unknown) => {
      throw new NoClusterError(`no cluster found: ${getErrorMessage(thrown)}`);
    });
  if (typeof autoStart !== 'boolean') throw new TypeError('the option `autoStart` must be true or false');
  const given = findGivenUrl({}, env);
  if (given === undefined && !autoStart) return findRunningCluster(env, options);
  if (given === undefined) {
    onNote?.('asking `das` for the cluster, which it starts on this machine if necessary');
    return (await ask()) ?? failWithoutDas();
  }
  const urls = parseUrls(given);
  const token = env['DAS_TOKEN'] || env['DAS_TOKEN_FILE'] ? resolveToken('', env) : undefined;
  const needsCa = urls.some((url) => url.startsWith('https:')) && !env['DAS_CA_FILE'] && !splitPin(token ?? '').pin;
  const known = token === undefined || needsCa ? await ask() : undefined;
  if (known !== undefined) return known;
  const trusted = await addTrust({ urls, token }, env);
  return { urls, token: trusted.token, ca: trusted.ca, ownNodes: [] };
}

/** In production, a cluster of the client's own would vanish with its container, and take the jobs with it. */
export const mayStartCluster = (env: Env, { autoStart = env['NODE_ENV'] !== 'production' }: ConnectOptions): boolean =>
  autoStart;

async function findRunningCluster(env: Env, { autoStart, onNote: note }: ConnectOptions): Promise<Credentials> {
  const cause = autoStart === false ? 'the option autoStart: false' : 'NODE_ENV=production';
  const permission =
    autoStart === false ? '' : '. To keep the jobs on this machine, run `das up`, or pass autoStart: true';
  const fail = (reason: string): never => {
    const hint = `pass the options url and token, or set DAS_URL and DAS_TOKEN. In the cluster's account, \`das env\` prints the address, and \`das token create USER\` creates a token${permission}`;
    const message = `no cluster found, and ${cause} forbids starting one (${reason})`;
    throw new NoClusterError(`${message}\nhint: ${hint}`, { hint });
  };
  const known = await askDas(['--if-running'], env, note).catch((thrown: unknown) => fail(getErrorMessage(thrown)));
  // After a crash or a reboot, the home still has the addresses of its nodes.
  if (known?.home !== undefined && Object.keys(known.processes ?? {}).length === 0)
    return fail(`no node runs in ${known.home}`);
  return known ?? fail('DAS_URL is not set, and the command `das` is missing');
}

function failWithoutDas(): never {
  const hint = 'put `das` on the PATH, or set DAS_URL and DAS_TOKEN';
  throw new NoClusterError(`no cluster found: DAS_URL is not set, and the command \`das\` is missing; ${hint}`, {
    hint,
  });
}
