import { tryOr } from '@das/kernel';
import { ManifestFolder } from '@das/remote-execution';
import type { JobView } from '@das/contracts';
import type { HostView } from '@das/ssh';
import type { Context } from '../context.js';
import { explainMountObstacle } from '../core/status/host-lines.js';

/** Takes the newest state of hosts, and prints one note for each host of a job that cannot mount. */
export type MountNotes = (job: JobView, hosts: readonly HostView[]) => void;

/** Returns undefined if the job needs no mount. The notes are recorded, so that they replace the refusals of these hosts. */
export async function openMountNotes(
  { io, note }: Context,
  workspace: string | undefined,
): Promise<MountNotes | undefined> {
  if (workspace === undefined) return undefined;
  const folder = new ManifestFolder(io.env);
  const manifest = await folder.readManifest(workspace).catch(() => undefined);
  if (manifest === undefined || manifest.transfer !== undefined) return undefined;
  const explained = new Set<string>();
  return (job, hosts) => {
    for (const host of hosts.filter(({ name, isSaved }) => isSaved || Object.hasOwn(job.hosts ?? {}, name))) {
      const text = explainMountObstacle(host, manifest.code.language === 'command');
      if (text === undefined || explained.has(host.name)) continue;
      explained.add(host.name);
      note(text);
      tryOr(() => folder.getGrants(workspace).append('mounts', [[host.name, text]]), undefined);
    }
  };
}
