import process from 'node:process';
import { type Annotation, annotateOption } from '@das/contracts';
import type { ExecutorHost } from '@das/environments';
import type { Clock } from '@das/kernel';
import { LRUCache } from 'lru-cache';
import { NodeIncompatibleError } from '@das/workers';
import {
  type WorkspaceManifest,
  type ManifestFolder,
  OlderManifestError,
  compareMachineFingerprints,
  readNodeFingerprint,
} from '@das/local-workspaces';

/** A workspace manifest of this node's user, for a folder that this node sees too. */
export interface CheckedManifest {
  readonly manifest: WorkspaceManifest;
  /** `files`: the node is another host, which shares only a network file system with the submitter. */
  readonly shares: 'machine' | 'files';
  /** The boot ID of this node. */
  readonly boot: string;
  readonly host: string;
}

/** The parts of a job follow each other quickly, so they share one check for this time (ms). */
const trustMs = 2_000;
const checksMax = 16;
const sandboxHint = 'To use this node, add --sandbox';
const ofSandbox = annotateOption('sandbox');

/** Returns the error of a node that does not run a job locally. */
export const createRefusal = (reason: string, hint?: string): NodeIncompatibleError =>
  new NodeIncompatibleError('WORKSPACE_UNAVAILABLE', reason, hint ?? sandboxHint).annotate(
    hint ? undefined : [ofSandbox],
  );

/** Returns the error of a host that would run a command without a variable that it names. */
export const refuseVariable = (name: string): NodeIncompatibleError =>
  createRefusal(
    `it lacks $${name}, which the command uses`,
    'To use this node, set the variable there, for example in DAS_SSH_SETUP, or export its value under another name',
  );

/** This node lacks the account or the files of the submitter, so it can run the job only remotely. */
export class NotSharedError extends NodeIncompatibleError {
  constructor(reason: string, ...annotations: Annotation[]) {
    super('WORKSPACE_UNAVAILABLE', reason, sandboxHint);
    this.annotate([ofSandbox, ...annotations]);
  }
}

/** Decides whether this node has the account and the files of a submitter. */
export class ManifestChecker {
  readonly #checks = new LRUCache<string, { readonly checking: Promise<CheckedManifest>; readonly atMs: number }>({
    max: checksMax,
  });

  constructor(
    private readonly manifests: Pick<ManifestFolder, 'readManifest'>,
    private readonly executor: Pick<ExecutorHost, 'clusterId'>,
    private readonly clock: Clock,
    private readonly readFingerprint = readNodeFingerprint,
  ) {}

  /** @throws NodeIncompatibleError with the reason; file system errors. */
  check(workspace: string): Promise<CheckedManifest> {
    const nowMs = this.clock.monotonic();
    const known = this.#checks.get(workspace);
    if (known !== undefined && nowMs - known.atMs < trustMs) return known.checking;
    const checking = this.#check(workspace);
    this.#checks.set(workspace, { checking, atMs: nowMs });
    return checking;
  }

  async #check(workspace: string): Promise<CheckedManifest> {
    const manifest = await this.manifests.readManifest(workspace).catch((error: unknown) => {
      throw error instanceof OlderManifestError ? createRefusal(error.message, error.hint) : error;
    });
    if (manifest === undefined)
      throw new NotSharedError(`it does not share your account and home (it runs as user ${process.getuid?.()})`);
    const { clusterId } = this.executor;
    if (clusterId !== undefined && manifest.cluster !== clusterId)
      throw createRefusal(
        'the job was submitted to another cluster, or before the secrets of this one were replaced',
        'Continue it with das retry',
      );
    const place = await this.readFingerprint(manifest.folder).catch(({ code }: NodeJS.ErrnoException) => {
      throw new NotSharedError(`it cannot open the folder in which you have submitted the job (${code})`);
    });
    const sharing = compareMachineFingerprints(manifest.place, place);
    if ('refusal' in sharing) throw new NotSharedError(sharing.refusal);
    return { manifest, shares: sharing.shares, boot: place.boot, host: place.host };
  }
}
