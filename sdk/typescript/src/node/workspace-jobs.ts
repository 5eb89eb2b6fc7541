import type { Credentials } from '@das/cluster-home';
import { type JobView, api, workspaceKeyHeader } from '@das/contracts';
import { succeeds } from '@das/kernel';
import type { Connection } from '../connection.js';
import { WorkspaceError, hasCode } from '../errors.js';
import { type Grant, type Launch, type StartedJob, describeCode } from '../launcher.js';
import { assembleSubmission } from '../submission.js';
import type { Env } from './discovery.js';
import { ManifestWriter } from './manifest-writer.js';
import { listPrivateVariables } from './private-variables.js';
import { type ProcessContext, resolveIncludes, selectVariables } from './process-context.js';
import { describeWorkspaceCode } from './workspace-code.js';

/** A cluster, and the environment variables with which `das` finds it. */
export type KnownCluster = Credentials & { readonly env: Env };

/** Sends a submission with further headers. */
export type Submit = (body: object, headers?: Readonly<Record<string, string>>) => Promise<JobView>;

const endings = { session: 'remove', attached: 'end', detached: 'detach' } as const;
/** Maximum number of names in `ownNodes`. */
const ownNodesMax = 64;

/** Starts workspace jobs. They run with the folder, the Node.js, the environment variables and the rights of this program. */
export class WorkspaceJobs {
  #writer: ManifestWriter | undefined;

  constructor(
    private readonly connection: Connection,
    private readonly cluster: KnownCluster,
    private readonly warn: (message: string) => void,
  ) {}

  /** The environment variables go only into the manifest, and never into a request. @throws WorkspaceError; the errors of `submit`. */
  async start(
    launch: Launch,
    processContext: ProcessContext,
    submit: Submit,
    signal: AbortSignal,
  ): Promise<StartedJob> {
    if (process.platform !== 'linux') throw new WorkspaceError('this machine does not run Linux');
    const privateNames = listPrivateVariables(processContext, resolveIncludes(launch.options, processContext));
    const spec = await this.#describeJob(launch, privateNames, signal);
    const writer = this.#findWriter();
    const { submitted, manifest } = await describeWorkspaceCode(launch.code, processContext);
    const { cluster, database, user } = await this.connection.call(api.getJobDefaults, {}, { signal });
    const fields = {
      ...manifest,
      ...describeInheritance(launch, processContext, privateNames),
      cluster,
      database,
      user,
    };
    const { key = '' } = await writer.ask({ action: 'create', fields, isSession: launch.lifetime === 'session' });
    const headers = { [workspaceKeyHeader]: key };
    const grant = (given: Grant) => grantPaths(writer, key, given);
    try {
      await grant({ items: launch.lines ?? [] });
      const { id } = await submit(assembleSubmission(spec, { fields: submitted }, launch.lines), headers);
      await writer.ask({ action: 'bind', key, job: id });
      // A manifest that remains is erased by a later submission of this user.
      const finish = async () => void (await succeeds(writer.ask({ action: endings[launch.lifetime], key })));
      return { id, facts: describeCode(launch.code, false), headers, grant, finish };
    } catch (thrown) {
      await succeeds(writer.ask({ action: 'remove', key }));
      throw hasCode(thrown, 'WORKSPACE_UNAVAILABLE') ? new WorkspaceError(thrown.problem.detail) : thrown;
    }
  }

  async close(): Promise<void> {
    await this.#writer?.close();
  }

  /** Returns the fields of the submission. A job with private variables stays on this machine, unless the option `env` selects among them. */
  async #describeJob(launch: Launch, privateNames: readonly string[], signal: AbortSignal): Promise<object> {
    const { sandbox: _, include: __, env, ...options } = launch.options;
    const ownNodes = this.cluster.ownNodes.slice(0, ownNodesMax);
    const spec = { ...options, ...(ownNodes.length > 0 && { ownNodes }) };
    if (privateNames.length === 0 || env !== undefined) return spec;
    const reason = `this program has environment variables from a private .env file (${privateNames.join(', ')})`;
    const hint =
      "name those that the code needs in the option env, such as env: ['NAME'] or env: []; include: ['.env'] grants all";
    const allowed = ownNodes.filter((name) => options.placement?.['name']?.includes(name) ?? true);
    if (allowed.length === 0 || allowed.every((name) => options.hosts?.[name] === 0))
      throw new WorkspaceError(reason, hint);
    const { nodes } = await this.connection.call(api.listNodes, {}, { signal });
    if (nodes.some(({ name }) => !ownNodes.includes(name)))
      this.warn(`other machines do not help, because ${reason}; ${hint}`);
    return { ...spec, placement: { ...options.placement, name: allowed } };
  }

  #findWriter(): ManifestWriter {
    const { home, env } = this.cluster;
    if (this.#writer === undefined || this.#writer.failure !== undefined)
      this.#writer = new ManifestWriter(home === undefined ? [] : [`--home=${home}`], env, this.warn);
    return this.#writer;
  }
}

/** Without its grant, an item runs on this machine. */
async function grantPaths(writer: ManifestWriter, key: string, given: Grant): Promise<void> {
  const texts = 'texts' in given ? [...given.texts] : [];
  const items = 'items' in given ? [...given.items] : [];
  if (texts.length + items.length > 0) await succeeds(writer.ask({ action: 'grant', key, texts, items }));
}

/** With the option `env`, the job has only the private variables that it names, so that it has the same ones on all machines. */
function describeInheritance(
  { options, lifetime }: Launch,
  processContext: ProcessContext,
  privateNames: readonly string[],
) {
  const { values } = selectVariables(options.env, processContext);
  const inherited = Object.entries(processContext.variables).filter(
    ([name]) => options.env === undefined || !privateNames.includes(name),
  );
  return {
    folder: processContext.folder,
    variables: { ...(Object.fromEntries(inherited) as Record<string, string>), ...values },
    params: (options.params ?? {}) as Record<string, unknown>,
    grants: { include: resolveIncludes(options, processContext), variables: Object.keys(values) },
    isDetached: lifetime === 'detached',
  };
}
