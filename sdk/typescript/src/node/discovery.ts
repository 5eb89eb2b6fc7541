/** Finds a cluster. The command `das` does all that needs a home or a login. */
import { NoClusterError } from '@das/api-client';
import { type Credentials, addTrust, askDas, findGivenUrl, parseUrls, resolveToken } from '@das/cluster-home';
import { getErrorMessage } from '@das/kernel';
import { splitPin } from '@das/platform/basics';

export type Env = Readonly<Record<string, string | undefined>>;

/**
 * Returns the cluster of `DAS_URL`, or else the one that `das` uses, which starts if necessary.
 * @throws NoClusterError, UsageError.
 */
export async function findCluster(env: Env, note?: (message: string) => void): Promise<Credentials> {
  const ask = () =>
    askDas([], env, note).catch((thrown: unknown) => {
      throw new NoClusterError(`no cluster found: ${getErrorMessage(thrown)}`);
    });
  const given = findGivenUrl({}, env);
  if (given === undefined) return (await ask()) ?? failWithoutDas();
  const urls = parseUrls(given);
  const token = env['DAS_TOKEN'] || env['DAS_TOKEN_FILE'] ? resolveToken('', env) : undefined;
  const needsCa = urls.some((url) => url.startsWith('https:')) && !env['DAS_CA_FILE'] && !splitPin(token ?? '').pin;
  const known = token === undefined || needsCa ? await ask() : undefined;
  if (known !== undefined) return known;
  const trusted = await addTrust({ urls, token }, env);
  return { urls, token: trusted.token, ca: trusted.ca, ownNodes: [] };
}

function failWithoutDas(): never {
  const hint = 'put `das` on the PATH, or set DAS_URL and DAS_TOKEN';
  throw new NoClusterError(`no cluster found: DAS_URL is not set, and the command \`das\` is missing; ${hint}`, {
    hint,
  });
}
