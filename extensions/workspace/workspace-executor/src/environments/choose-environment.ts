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
      const remote = await chooseRemote(spec, opened, choices);
      if (assignment.remoteUse === undefined) throw new NodeIncompatibleError('REMOTE_NEEDED', opened.message, '');
      return remote.open(spec, assignment, ...rest);
    },
  };
}

/** `local` is the obstacle to running the job locally. @throws NodeIncompatibleError if the part cannot run remotely either. */
async function chooseRemote(
  { workspace, language }: JobSpec,
  local: NotSharedError,
  choices: Choices,
): Promise<Environments> {
  const { mounts, transfers, traits } = choices;
  const refuse = (obstacle: string, hint?: string): Error =>
    createRefusal(`${local.message}, and ${obstacle}`, hint).annotate(local.annotations);
  if (workspace?.isUntrusted === true) {
    const { message, hint } = explainFallback({ kind: 'untrusted' });
    throw refuse(message, hint);
  }
  if (workspace?.staysLocal === true)
    throw refuse('some of your variables may not leave your machine', 'Add --env NAME, or set DAS_SEND_VARIABLES=all');
  if (workspace?.mayRunRemotely !== true) throw refuse('your token lacks the scopes for remote execution');
  const { hostPrograms } = workspace;
  if (hostPrograms && (hostPrograms.when === 'always' || hostPrograms.arch !== process.arch)) return transfers;
  const obstacle = await mounts.findObstacle();
  if (obstacle === undefined) return mounts;
  if (hostPrograms) return transfers;
  throw refuse(obstacle, suggestWithoutMount({ language }, traits));
}
