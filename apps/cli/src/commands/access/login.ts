import { createInterface } from 'node:readline';
import { Writable } from 'node:stream';
import { api } from '@das/contracts';
import {
  findUsedLogin,
  getLoginFile,
  readLogin,
  removeLogin,
  removeTrust,
  resolveEndpoint,
  storeTrust,
  writeLogin,
} from '@das/cluster-home';
import { computePin } from '@das/platform/basics';
import { CliClient } from '../../client/cli-client.js';
import type { Context } from '../../context.js';
import { UsageError } from '../../core/parse.js';
import { formatCaller, readCaller, trustLines } from '../../output/cluster/access-lines.js';
import { warnOfSecretArgument } from '../../output/cluster/command-lines.js';

type LoginContext = Context<Context['options'] & { readonly trust?: boolean }>;

/** `das login [URL [TOKEN]] [--trust]`. */
export async function logIn(context: LoginContext, _: string, [url, token]: readonly string[]): Promise<void> {
  const { trust = false } = context.options;
  if (url === undefined && !trust)
    throw new UsageError('the address of the cluster is missing', {
      hint: 'run `das token create USER` on the first machine; it prints the complete command',
    });
  const client = url === undefined ? await context.createClient() : await storeLogin(context, url, token);
  if (!trust) return;
  const { cluster } = await client.call(api.getJobDefaults, {});
  await storeTrust(context.io.env, (client as CliClient).endpoint, cluster);
  if (url === undefined) await context.print({ trusted: client.current }, `trusted the cluster at ${client.current}`);
  for (const line of trustLines) context.note(line);
}

/** Checks the token, and stores it with the addresses and the CA. Without a token, it keeps the stored one. */
async function storeLogin(context: Context, url: string, given: string | undefined): Promise<CliClient> {
  const { io, options, clock } = context;
  if (given !== undefined) warnOfSecretArgument(context, 'token', 'das login URL');
  const old = await readLogin(io.env).catch(() => undefined);
  // With the pin, the stored token goes only to its own cluster.
  const stored = old?.token && old.ca && `${old.token}.${computePin(old.ca)}`;
  const text = (given ?? (await askForToken(context, Boolean(stored)))).trim() || (stored ?? '');
  if (!/^[!-~]+$/.test(text))
    throw new UsageError('the token is empty or has invalid characters', {
      hint: 'copy the line that `das token create` printed',
    });
  const endpoint = await resolveEndpoint({ ...options, url }, { cwd: io.cwd, env: { ...io.env, DAS_TOKEN: text } });
  const client = new CliClient({ ...endpoint, tokenFrom: undefined, isLogin: false }, clock);
  const caller = await readCaller(client);
  await client.learn();
  // A later command cannot know whether a plain port still belongs to the cluster, so only the user may name one.
  const urls = client.urls.filter((known) => endpoint.urls.includes(known) || known.startsWith('https:'));
  if (old && !old.urls.some((known) => urls.includes(known)))
    context.note(`this replaces the login at ${old.urls.join(', ')}`);
  await writeLogin(io.env, { urls, token: endpoint.token ?? text, ca: endpoint.ca });
  await context.print(caller, `logged in as ${formatCaller(caller)}`);
  if (io.env['DAS_URL']) context.note('commands use DAS_URL instead of the login; unset it');
  else if (io.env['DAS_TOKEN'] || io.env['DAS_TOKEN_FILE'])
    context.note('commands use DAS_TOKEN or DAS_TOKEN_FILE instead of this token; unset it');
  else if ((await findUsedLogin({}, io)) === undefined)
    context.note('commands use the cluster of this machine while it runs; stop it with `das down`');
  return client;
}

/** Reads one line. A terminal does not show it. */
async function askForToken({ io, say }: Context, hasStored: boolean): Promise<string> {
  const terminal = !io.piped && io.terminal;
  if (terminal)
    say(`Paste the token, and press Enter. It is not shown.${hasStored ? ' Enter alone keeps your token.' : ''}`);
  const output = new Writable({ write: (_chunk, _encoding, done) => done() });
  const lines = createInterface({ input: io.stdin, output, terminal });
  try {
    for await (const line of lines) return line;
    return '';
  } finally {
    lines.close();
  }
}

/** `das logout`: forgets the login, even a damaged one, and all trust. */
export async function logOut(context: Context): Promise<void> {
  const { env } = context.io;
  const existed = (await readLogin(env).catch(() => 'damaged')) !== undefined;
  await Promise.all([removeLogin(env), removeTrust(env)]);
  const text = `deleted ${getLoginFile(env)}; its token is valid until an admin runs \`das token revoke\``;
  await context.print({ existed }, existed ? text : 'there is no login');
}
