import { type Assignment, type JobSpec, getMode } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import { NodeIncompatibleError } from '@das/workers';
import { explainRefusal } from '@das/remote-execution';
import type { RemoteEnvironments } from './remote-environments.js';
import type { Environments } from './environment.js';
import { NotSharedError, createRefusal } from './manifest-checker.js';

interface Choices {
  readonly node: NodeId;
  readonly sandboxes: Environments;
  readonly workspaces: Environments;
  readonly remoteEnvironments: Pick<RemoteEnvironments, 'open' | 'findObstacle'>;
}

/** Runs a job in a sandbox if it asks for one, otherwise locally, or remotely if this node lacks the files of its submitter. */
export function chooseEnvironments({ node, sandboxes, workspaces, remoteEnvironments }: Choices): Environments {
  return {
    async open(spec, assignment, ...rest) {
      if (getMode(spec) === 'sandbox') return sandboxes.open(spec, assignment, ...rest);
      const opened = await workspaces.open(spec, assignment, ...rest).catch((error: unknown) => {
        // If a node of the submitter lacks the manifest or the folder, no file service has them either.
        if (error instanceof NotSharedError && spec.workspace?.ownNodes?.includes(node) !== true) return error;
        throw error;
      });
      if (!(opened instanceof NotSharedError)) return opened;
      await checkCopy(spec, assignment, opened.message, remoteEnvironments);
      return remoteEnvironments.open(spec, assignment, ...rest);
    },
  };
}

/** `reason` is the obstacle to running the job locally. @throws NodeIncompatibleError if the part cannot run remotely either. */
async function checkCopy(
  { workspace }: JobSpec,
  assignment: Assignment,
  reason: string,
  remoteEnvironments: Choices['remoteEnvironments'],
): Promise<void> {
  if (workspace?.isUntrusted === true) {
    const { message, hint } = explainRefusal({ kind: 'untrusted' });
    throw createRefusal(`${reason}, and ${message}`, hint);
  }
  if (workspace?.mayCopy !== true)
    throw createRefusal(`${reason}, and your token lacks the scopes for remote execution`);
  const obstacle = await remoteEnvironments.findObstacle();
  if (obstacle !== undefined)
    throw createRefusal(`${reason}, and ${obstacle}`, 'Run das doctor there, or use --sandbox');
  if (assignment.copy === undefined) throw new NodeIncompatibleError('COPY_NEEDED', reason, '');
}
