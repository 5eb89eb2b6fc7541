import { type Assignment, type JobSpec, getMode } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import { NodeIncompatibleError } from '@das/workers';
import { explainRefusal } from '@das/remote-execution';
import type { Copies } from './copies.js';
import type { Environments } from './environment.js';
import { NotSharedError, createRefusal } from './proof-checker.js';

interface Choices {
  readonly node: NodeId;
  readonly sandboxes: Environments;
  readonly workspaces: Environments;
  readonly copies: Pick<Copies, 'open' | 'findObstacle'>;
}

/** Runs a job in a sandbox if it asks for one, otherwise in place, and on a copy if this node lacks the files of its submitter. */
export function chooseEnvironments({ node, sandboxes, workspaces, copies }: Choices): Environments {
  return {
    async open(spec, assignment, ...rest) {
      if (getMode(spec) === 'sandbox') return sandboxes.open(spec, assignment, ...rest);
      const opened = await workspaces.open(spec, assignment, ...rest).catch((error: unknown) => {
        // If a node of the submitter lacks the proof or the folder, no file service has them either.
        if (error instanceof NotSharedError && spec.workspace?.ownNodes?.includes(node) !== true) return error;
        throw error;
      });
      if (!(opened instanceof NotSharedError)) return opened;
      await checkCopy(spec, assignment, opened.message, copies);
      return copies.open(spec, assignment, ...rest);
    },
  };
}

/** `reason` is the obstacle to running the job in place. @throws NodeIncompatibleError if the part cannot run on a copy either. */
async function checkCopy(
  { workspace }: JobSpec,
  assignment: Assignment,
  reason: string,
  copies: Choices['copies'],
): Promise<void> {
  if (workspace?.isUntrusted === true) {
    const { message, hint } = explainRefusal({ kind: 'untrusted' });
    throw createRefusal(`${reason}, and ${message}`, hint);
  }
  if (workspace?.mayCopy !== true) throw createRefusal(`${reason}, and your token lacks the scopes for a copy`);
  const obstacle = await copies.findObstacle();
  if (obstacle !== undefined)
    throw createRefusal(`${reason}, and ${obstacle}`, 'Run das doctor there, or use --sandbox');
  if (assignment.copy === undefined) throw new NodeIncompatibleError('COPY_NEEDED', reason, '');
}
