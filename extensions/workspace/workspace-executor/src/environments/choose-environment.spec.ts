import type { Assignment, JobSpec } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { chooseEnvironments } from './choose-environment.js';
import type { WorkspaceSetup } from './workspace-setup.js';
import { NotSharedError } from './manifest-checker.js';

interface Case {
  readonly workspace?: object;
  readonly isShared?: boolean;
  readonly obstacle?: string;
  readonly part?: object;
}

/** Returns the name of the environment that opens, or the message of the refusal. */
function choose({ workspace, isShared = false, obstacle, part = { remoteUse: 'trial' } }: Case): Promise<unknown> {
  const createOpen = (name: string) => async () => name as unknown as WorkspaceSetup;
  const { open } = chooseEnvironments({
    node: parseNodeId('lab'),
    traits: { isSshHost: true, hasSandbox: true },
    workspaces: { open: isShared ? createOpen('local') : () => Promise.reject(new NotSharedError('no manifest')) },
    mounts: { open: createOpen('remote'), findObstacle: async () => obstacle },
    transfers: { open: createOpen('transfer') },
  });
  const assignment = { kind: 'map', from: 0, to: 1, ...part } as Assignment;
  return open({ workspace } as JobSpec, assignment, new AbortController().signal).catch(
    ({ message }: Error) => message,
  );
}

const workspace = { mayRunRemotely: true };
const permit = (when: string, arch: string = process.arch) => ({ ...workspace, hostPrograms: { when, arch } });

it.each<[Case, string | RegExp]>([
  [{ workspace, isShared: true }, /^local$/],
  [{ workspace }, /^remote$/],
  [{ workspace: { ...workspace, ownNodes: ['lab'] } }, /^no manifest$/],
  [{ workspace: permit('always') }, /^transfer$/],
  [{ workspace: permit('withoutMount') }, /^remote$/],
  [{ workspace: permit('withoutMount', 'other') }, /^transfer$/],
  [{ workspace: permit('withoutMount'), obstacle: 'it has no /dev/fuse' }, /^transfer$/],
  [{ workspace: { ...permit('always'), mayRunRemotely: false } }, 'lacks the scopes'],
  [{ workspace, part: {} }, /^no manifest$/],
  [{ workspace: { isUntrusted: true } }, 'no manifest, and you have not run das login --trust'],
  [{ workspace: {} }, 'lacks the scopes'],
  [{ workspace, obstacle: 'it has no /dev/fuse' }, 'no manifest, and it has no /dev/fuse'],
])('chooses for %j: %s', async (given, expected) => expect(await choose(given)).toMatch(expected));
