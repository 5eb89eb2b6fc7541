/*
 * A job runs in a sandbox, unless it belongs to the extension for workspace jobs (ADR 25). The extension keeps its data in one field of the
 * spec. The services read that field only through this file.
 */
import type { NodeId } from '@das/kernel';

/** A submission, a stored job, or its view. */
export interface MaybeExtended {
  readonly workspace?: unknown;
}

/** What the services may know about the data of the extension. */
export interface ExtensionFacts {
  readonly workspace?:
    | {
        readonly id: string;
        readonly ownNodes?: readonly NodeId[] | undefined;
        readonly staysLocal?: boolean | undefined;
        readonly mayRunRemotely?: boolean | undefined;
      }
    | undefined;
}

/** Returns whether a job runs in a sandbox. The extension provides the environment and the further rules of any other job. */
export const isSandboxed = ({ workspace }: MaybeExtended): boolean => workspace === undefined;

/** Returns the hash of the key with which a job of the extension was submitted. A sandbox job has no key. */
export const getKeyHash = ({ workspace }: ExtensionFacts): string | undefined => workspace?.id;

/** Only the cluster of the submitter's machine has hosts, so its node has received a sandbox job. */
export const listSubmitterNodes = ({ workspace, contact }: ExtensionFacts & { contact: NodeId }): readonly NodeId[] =>
  workspace === undefined ? [contact] : (workspace.ownNodes ?? []);

/** Returns whether a node would probably have to fetch the files of a job from its submitter. */
export const isRemoteFor = ({ workspace }: ExtensionFacts, node: NodeId): boolean =>
  workspace?.mayRunRemotely === true && workspace.ownNodes?.includes(node) !== true;

/** Returns the fields that the extension adds to the view of a job. */
export const toExtensionView = ({ workspace }: ExtensionFacts): { workspace?: string; staysLocal?: boolean } => ({
  ...(workspace && { workspace: workspace.id }),
  ...(workspace?.staysLocal === true && { staysLocal: true }),
});

/** Returns the fields that the extension adds to the audit line of a submission. Its jobs always have the network. */
export const toExtensionAudit = (job: MaybeExtended): object =>
  isSandboxed(job) ? {} : { network: true, workspace: true };

/** Returns whether the store records what each machine does. Other jobs save that statement in each commit. */
export const hasNodeStatistics = (spec: MaybeExtended & { readonly options: { readonly hosts?: unknown } }): boolean =>
  !isSandboxed(spec) || spec.options.hosts !== undefined;

/**
 * Where the items of a job run. Only clients and the extension use these names.
 * - `workspace`: in the environment of the submitter. A node uses the real files, or fetches them for remote execution.
 * - `sandbox`: with the programs of the node, and only with the files that were sent.
 */
export type ModeName = 'workspace' | 'sandbox';

export const getMode = (job: MaybeExtended): ModeName => (isSandboxed(job) ? 'sandbox' : 'workspace');
