import { createHash } from 'node:crypto';
import { hasCode } from '@das/api-client';
import type { Credentials } from '@das/cluster-home';
import { type JobView, type ReplyOf, type api, workspaceKeyHeader } from '@das/contracts';
import { succeeds } from '@das/kernel';
import { type ProgramFacts, toWorkspaceId } from '@das/local-workspaces';
import { WorkspaceError } from '../errors.js';
import { type Grant, type Launch, type StartedJob, describeCode, toStartedJob } from '../launcher.js';
import { assembleSubmission } from '../submission.js';
import type { Env } from './discovery.js';
import { ManifestWriter } from './manifest-writer.js';
import { type ProcessContext, resolveIncludes } from './process-context.js';
import { selectVariables } from './sent-variables.js';
import { readBatches } from './spool.js';
import { describeWorkspaceCode } from './workspace-code.js';
import type { Warn } from './warnings.js';

/** A cluster, and the environment variables with which `das` finds it. */
export type KnownCluster = Credentials & { readonly env: Env };

/** Sends a submission with further headers. */
export type Submit = (body: object, headers?: Readonly<Record<string, string>>) => Promise<JobView>;

const endings = { session: 'remove', attached: 'end', detached: 'detach' } as const;
/** Maximum number of names in `ownNodes`. */
const ownNodesMax = 64;
/** An older `das`, or one that reports no version, would send all environment variables to other machines. */
const dasVersionMin = '0.4';

export type JobDefaults = ReplyOf<typeof api.getJobDefaults>;

/** Starts workspace jobs. They run with the folder, the Node.js, the environment variables and the rights of this program. */
export class WorkspaceJobs {
  #writer: ManifestWriter | undefined;

  constructor(
    private readonly cluster: KnownCluster,
    private readonly warn: Warn,
  ) {}

  /** The environment variables go only into the manifest, and never into a request. @throws WorkspaceError; the errors of `submit`. */
  async start(
    launch: Launch,
    processContext: ProcessContext,
    submit: Submit,
    readDefaults: () => Promise<JobDefaults>,
  ): Promise<StartedJob> {
    if (process.platform !== 'linux') throw new WorkspaceError('this machine does not run Linux');
    const writer = this.#findWriter();
    const { submitted, manifest } = await describeWorkspaceCode(launch, processContext);
    const { cluster, database, user } = await readDefaults();
    const fields = {
      ...manifest,
      ...describeInheritance(launch, processContext),
      cluster,
      database,
      user,
    };
    const { lifetime, continues } = launch;
    const request = { fields, continues, isSession: lifetime === 'session', program: describeProgram(launch) };
    const { key = '', version = '0', staysLocal, note } = await writer.ask({ action: 'create', ...request });
    if (note !== undefined) this.warn(note);
    const headers = { [workspaceKeyHeader]: key };
    const grant = (given: Grant) => grantPaths(writer, key, given);
    try {
      if (version.localeCompare(dasVersionMin, 'en', { numeric: true }) < 0)
        throw new WorkspaceError('the command `das` is older than this client', 'update `das`');
      const spec = {
        ...this.#describeJob(launch),
        ...(staysLocal && { staysLocal }),
        ...nameWorkspace(launch, processContext),
      };
      const body = launch.retryOf === undefined ? assembleSubmission(spec, { fields: submitted }, launch.lines) : spec;
      for await (const items of readBatches(launch.lines ?? [])) await grant({ items });
      const { id, workspace } = await submit(body, headers);
      // An idempotency key can return an earlier job, which has its own manifest.
      const isEarlier = workspace !== toWorkspaceId(key);
      await writer.ask(isEarlier ? { action: 'remove', key } : { action: 'bind', key, job: id });
      if (isEarlier) return toStartedJob({ id }, describeCode(launch, false));
      // A manifest that remains is erased by a later submission of this user.
      const finish = async () => void (await succeeds(writer.ask({ action: endings[launch.lifetime], key })));
      return { id, facts: describeCode(launch, false), headers, grant, finish };
    } catch (thrown) {
      await succeeds(writer.ask({ action: 'remove', key }));
      throw hasCode(thrown, 'WORKSPACE_UNAVAILABLE') ? new WorkspaceError(thrown.problem.detail) : thrown;
    }
  }

  async close(): Promise<void> {
    await this.#writer?.close();
  }

  /** Returns the fields of the submission. */
  #describeJob(launch: Launch): object {
    const { sandbox: _, include: __, env: ___, ...options } = launch.options;
    const ownNodes = this.cluster.ownNodes.slice(0, ownNodesMax);
    return {
      // A retry inherits the options.
      ...(launch.retryOf === undefined && options),
      ...(ownNodes.length > 0 && { ownNodes }),
    };
  }

  #findWriter(): ManifestWriter {
    const { home, env } = this.cluster;
    if (this.#writer === undefined || this.#writer.failure !== undefined)
      this.#writer = new ManifestWriter(home === undefined ? [] : [`--home=${home}`], env, this.warn);
    return this.#writer;
  }
}

/** The values of the variables must not reach the cluster, and neither must a hash of a weak password. So only their names count. */
function nameWorkspace({ key, options }: Launch, processContext: ProcessContext): object {
  if (key === undefined) return {};
  const names = options.env && Object.keys(selectVariables(options.env, processContext).values);
  const described = JSON.stringify([processContext.folder, names, options.include]);
  return { workspaceName: createHash('sha256').update(described).digest('hex') };
}

/** Without its grant, an item runs on this machine. */
async function grantPaths(writer: ManifestWriter, key: string, given: Grant): Promise<void> {
  const texts = 'texts' in given ? [...given.texts] : [];
  const items = 'items' in given ? [...given.items] : [];
  if (texts.length + items.length > 0) await succeeds(writer.ask({ action: 'grant', key, texts, items }));
}

/** With the option `env`, the workers of all machines get the same variables, so that a call behaves the same everywhere. */
function describeInheritance({ options, lifetime }: Launch, processContext: ProcessContext) {
  const { values } = selectVariables(options.env, processContext);
  return {
    folder: processContext.folder,
    codeAt: processContext.readAt,
    variables: { ...(processContext.variables as Record<string, string>), ...values },
    params: (options.params ?? {}) as Record<string, unknown>,
    grants: {
      include: resolveIncludes(options, processContext),
      variables: Object.keys(values),
      hasOnlyNamedVariables: options.env !== undefined,
    },
    isDetached: lifetime === 'detached',
  };
}

/** Returns the facts from which `das` decides whether the job may leave this machine (ADR 29). */
function describeProgram({ options }: Launch): ProgramFacts {
  return { pid: process.pid, placement: options.placement, hosts: options.hosts };
}
