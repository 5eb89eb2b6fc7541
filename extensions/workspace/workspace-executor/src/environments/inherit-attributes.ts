import { type JobSpec, type ProcessLimits, hasTrait } from '@das/contracts';
import { type Inheritance, fitScheduling, listUnmetAttributes } from '@das/local-workspaces';
import type { WorkspaceSetup } from './workspace-setup.js';
import { createRefusal } from './manifest-checker.js';
import { type OwnContext, nodeSettings } from './own-environments.js';

const remedy = 'das down when no job runs, and start again from this shell';

/**
 * Adds the attributes of a submitter on this machine to an environment. A note names those that this node cannot give (ADR 25).
 * @throws NodeIncompatibleError if the groups differ, because an item would read other files, or write files with another group.
 */
export async function inheritAttributes(
  { node, note }: OwnContext,
  spec: JobSpec,
  submitter: Inheritance,
  own: WorkspaceSetup,
): Promise<WorkspaceSetup> {
  const wanted = submitter.attributes;
  const ofNode = nodeSettings.attributes;
  if (wanted === undefined || ofNode === undefined) return own;
  const unmet = listUnmetAttributes(submitter, nodeSettings).filter((name) => !own.lowerLimits?.includes(name));
  if (unmet.includes('groups'))
    throw createRefusal(
      'it was started with other groups than your command',
      `Run ${remedy}. A service gets new groups only after a reboot`,
    );
  if (unmet.length > 0) {
    const isOwn = spec.workspace?.ownNodes?.includes(node) === true;
    const message = `items have the ${unmet.join(', ')} of ${node}, and not of your command${isOwn ? `; to change that, run ${remedy}` : ''}`;
    await note(spec.job, `attributes-${node}`, message);
  }
  const { ownEnvironment } = own.script;
  return {
    ...own,
    script: {
      ...own.script,
      ownEnvironment: ownEnvironment && { ...ownEnvironment, ignoredSignals: wanted.ignoredSignals },
    },
    processLimits: limitOpenFiles(spec, own.processLimits ?? {}, wanted.openFiles),
    scheduling: fitScheduling(wanted, ofNode),
  };
}

/** A worker with many items at once needs the descriptors of all of them. */
function limitOpenFiles({ language, options }: JobSpec, limits: ProcessLimits, soft?: number): ProcessLimits {
  if (soft === undefined || hasTrait(language, 'raisesOpenFileLimit') || (options.itemsPerSlot ?? 1) > 1) return limits;
  const hard = limits['NOFILE']?.[1] ?? soft;
  return { ...limits, NOFILE: [Math.min(soft, hard), hard] };
}
