/** Finds a cluster. The command `das` does all that needs a home or a login. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { NoClusterError } from '@das/client';
import { splitPin } from '@das/platform/basics';
import { type Credentials, addTrust, parseUrls, resolveToken } from '@das/supervisor';

type Env = Readonly<Record<string, string | undefined>>;

/** The first start in a clone installs packages and builds the project. */
const startMs = 900_000;

/**
 * Returns the cluster of `DAS_URL`, or else the one that `das` uses, which starts if necessary.
 * @throws NoClusterError, UsageError.
 */
export async function findCluster(env: Env, note?: (message: string) => void): Promise<Omit<Credentials, 'ownNodes'>> {
  if (!env['DAS_URL']) return (await askDas([], env, note)) ?? failWithoutDas();
  const urls = parseUrls(env['DAS_URL']);
  const token = env['DAS_TOKEN'] || env['DAS_TOKEN_FILE'] ? resolveToken('', env) : undefined;
  const needsCa = urls.some((url) => url.startsWith('https:')) && !env['DAS_CA_FILE'] && !splitPin(token ?? '').pin;
  const known = token === undefined || needsCa ? await askDas([], env, note) : undefined;
  if (known !== undefined) return known;
  const trusted = await addTrust({ urls, token }, env);
  return { urls, token: trusted.token, ca: trusted.ca };
}

/** Runs `das open --credentials`. Resolves with undefined if there is no `das`. @throws NoClusterError with the error of `das`. */
export async function askDas(
  flags: readonly string[],
  env: Env,
  note?: (message: string) => void,
): Promise<Credentials | undefined> {
  try {
    const run = promisify(execFile)('das', ['open', '--credentials', ...flags], { env, timeout: startMs });
    run.child.stdin?.end();
    const { stdout, stderr } = await run;
    for (const line of stderr.split('\n').filter(Boolean)) note?.(line.replace(/^note: /, ''));
    return parseCredentials(stdout);
  } catch (thrown) {
    const { code, stderr, message } = thrown as NodeJS.ErrnoException & { stderr?: string };
    if (code === 'ENOENT') return undefined;
    throw new NoClusterError(`no cluster found: ${stderr?.trim().replace(/^error: /, '') || message}`);
  }
}

function parseCredentials(text: string): Credentials {
  // The error of the parser could contain the token.
  if (!text.startsWith('{"urls":["') || !text.endsWith('}\n'))
    throw new Error('the `das` on the PATH has printed no addresses; check that it belongs to DAS Node');
  return JSON.parse(text) as Credentials;
}

function failWithoutDas(): never {
  const hint = 'put `das` on the PATH, or set DAS_URL and DAS_TOKEN';
  throw new NoClusterError(`no cluster found: DAS_URL is not set, and the command \`das\` is missing; ${hint}`, {
    hint,
  });
}
