import { tryOr } from '@das/kernel';
import { ManifestFolder } from '@das/local-workspaces';
import type { JobView } from '@das/contracts';
import type { HostView } from '@das/ssh';
import type { Context } from '../context.js';
import { explainMountObstacle, mountlessAnnotations } from '../core/status/host-lines.js';

/** Takes the newest state of hosts, and prints one note for each host of a job that cannot mount. */
export type MountNotes = (job: JobView, hosts: readonly HostView[]) => void;

/** Returns the language of a job that needs a mount, or undefined if it needs none. */
export async function findMountedLanguage(
  { env }: Context['io'],
  workspace: string | undefined,
): Promise<string | undefined> {
  const manifest = workspace && (await new ManifestFolder(env).readManifest(workspace).catch(() => undefined));
  if (!manifest || manifest.transfer !== undefined) return undefined;
  return manifest.code.language;
}

/** Returns undefined if the job needs no mount. The notes are recorded, so that they replace the refusals of these hosts. */
export async function openMountNotes(
  { io, note }: Context,
  workspace: string | undefined,
): Promise<MountNotes | undefined> {
  const language = await findMountedLanguage(io, workspace);
  if (workspace === undefined || language === undefined) return undefined;
  const folder = new ManifestFolder(io.env);
  const explained = new Set<string>();
  return (job, hosts) => {
    for (const host of hosts.filter(({ name, isSaved }) => isSaved || Object.hasOwn(job.hosts ?? {}, name))) {
      const text = explainMountObstacle(host, language);
      if (text === undefined || explained.has(host.name)) continue;
      explained.add(host.name);
      note(text, mountlessAnnotations);
      tryOr(() => folder.getGrants(workspace).append('mounts', [[host.name, text]]), undefined);
    }
  };
}
