import process from 'node:process';
import type { JobSpec } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import { NodeIncompatibleError } from '@das/workers';
import { explainFallback } from '@das/path-rules';
import type { MountEnvironments } from './mount-environments.js';
import type { Environments } from './workspace-setup.js';
import { NotSharedError, createRefusal } from './manifest-checker.js';
import { type NodeTraits, suggestWithoutMount } from './mount-hint.js';

interface Choices {
  readonly node: NodeId;
  readonly traits: NodeTraits;
  readonly workspaces: Environments;
  readonly mounts: Pick<MountEnvironments, 'open' | 'findObstacle'>;
  readonly transfers: Environments;
}

/** Runs a job locally, or remotely if this node lacks the files of its submitter. */
export function chooseEnvironments(choices: Choices): Environments {
  const { node, workspaces } = choices;
  return {
    async open(spec, assignment, ...rest) {
      const opened = await workspaces.open(spec, assignment, ...rest).catch((error: unknown) => {
        // If a node of the submitter lacks the manifest or the folder, no file service has them either.
        if (error instanceof NotSharedError && spec.workspace?.ownNodes?.includes(node) !== true) return error;
        throw error;
      });
      if (!(opened instanceof NotSharedError)) return opened;
      const remote = await chooseRemote(spec, opened.message, choices);
      if (assignment.remoteUse === undefined) throw new NodeIncompatibleError('REMOTE_NEEDED', opened.message, '');
      return remote.open(spec, assignment, ...rest);
    },
  };
}

/** `reason` is the obstacle to running the job locally. @throws NodeIncompatibleError if the part cannot run remotely either. */
async function chooseRemote({ workspace, language }: JobSpec, reason: string, choices: Choices): Promise<Environments> {
  const { mounts, transfers, traits } = choices;
  if (workspace?.isUntrusted === true) {
    const { message, hint } = explainFallback({ kind: 'untrusted' });
    throw createRefusal(`${reason}, and ${message}`, hint);
  }
  if (workspace?.mayRunRemotely !== true)
    throw createRefusal(`${reason}, and your token lacks the scopes for remote execution`);
  const { hostPrograms } = workspace;
  if (hostPrograms && (hostPrograms.when === 'always' || hostPrograms.arch !== process.arch)) return transfers;
  const obstacle = await mounts.findObstacle();
  if (obstacle === undefined) return mounts;
  if (hostPrograms) return transfers;
  throw createRefusal(`${reason}, and ${obstacle}`, suggestWithoutMount({ language }, traits));
}
