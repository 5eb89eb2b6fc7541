import { join, resolve } from 'node:path';
import { createHome, getAuthorityFile, resolveHomes } from '@das/cluster-home';
import { setUpDeployment, setUpKubernetes, setUpOwnNats } from '@das/supervisor';
import { createValueError } from '@das/kernel';
import type { Context, GlobalOptions } from '../../context.js';
import { UsageError } from '../../core/parse.js';

interface SetupOptions extends GlobalOptions {
  readonly out?: string;
  readonly control?: string;
  readonly bus?: string;
  readonly database?: string;
  readonly nats?: boolean;
  readonly kubernetes?: string;
}

/** `das cluster setup`: writes the files for a cluster that `das up` does not start. @throws UsageError; StartError. */
export async function setUp(context: Context<SetupOptions>): Promise<void> {
  const { out, control, bus = 'bus', database = 'db', nats, kubernetes } = context.options;
  if (kubernetes !== undefined) return printSecrets(context, kubernetes);
  if (nats === true) return printNatsConfiguration(context);
  if (out === undefined || control === undefined)
    throw new UsageError('expected --out with --control or --kubernetes, or --nats', {
      hint: 'for example: das cluster setup --out cluster --control node-1,node-2,node-3',
    });
  const folder = resolve(context.io.cwd, out);
  const hosts = {
    nodes: parseHosts(control, '--control'),
    bus: parseHosts(bus, '--bus'),
    database: parseHosts(database, '--database'),
  };
  await setUpDeployment(folder, hosts, context.clock.now());
  await context.print({ folder, ...hosts }, `${folder} has the files for ${hosts.nodes.join(', ')}`);
}

async function printSecrets(context: Context<SetupOptions>, release: string): Promise<void> {
  // The chart appends to this name, and Kubernetes limits the names of pods and services.
  if (!/^[a-z](?:[a-z0-9-]{0,38}[a-z0-9])?$/.test(release))
    throw createValueError(
      release,
      'the name of a Helm release',
      '--kubernetes',
      'at most 40 lower-case letters, digits and hyphens, such as das',
    );
  if (context.options.out === undefined)
    throw new UsageError('--kubernetes needs a folder that keeps the secrets for upgrades', {
      hint: `for example: das cluster setup --kubernetes ${release} --out ~/${release}-secrets`,
    });
  const secrets = await setUpKubernetes(resolve(context.io.cwd, context.options.out), release, context.clock.now());
  await context.print(secrets, JSON.stringify(secrets, undefined, 2));
}

async function printNatsConfiguration(context: Context<SetupOptions>): Promise<void> {
  const { options, io, clock } = context;
  const home = resolveHomes(options, io).up;
  createHome(home);
  const folder = options.out === undefined ? join(home, 'nats-server') : resolve(io.cwd, options.out);
  const configuration = await setUpOwnNats(home, io.env, folder, clock.now());
  const authority = getAuthorityFile(home, io.env);
  await context.print({ configuration, folder, authority }, configuration.trimEnd());
  context.note(
    `the server needs ${folder}; start the nodes with DAS_AUTHORITY=${authority} DAS_NATS_URL=tls://HOST:4222`,
  );
}

/** The first label of a host also names a node and a file, so it must be unique. */
function parseHosts(text: string, field: string): string[] {
  const hosts = text.split(',');
  const isValid = hosts.every((host) => /^[a-z][a-z0-9-]{0,62}(?:\.[a-z0-9-]{1,63}){0,8}$/.test(host));
  if (isValid && new Set(hosts.map((host) => host.split('.')[0])).size === hosts.length) return hosts;
  throw createValueError(
    text,
    'a list of hosts',
    field,
    'host names in lower case that differ before the first dot, such as node-1,node-2',
  );
}
