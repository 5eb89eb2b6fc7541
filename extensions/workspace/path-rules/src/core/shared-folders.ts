import { contains, listAncestors } from '@das/kernel';
import type { PathRules } from './zones.js';

/** /etc is missing, because each mount makes up some of its files. */
const systemFolders = ['/usr', '/opt', '/nix', '/snap', '/bin', '/sbin', '/lib', '/lib64'];

/**
 * Returns the outermost folders of software that the workers of a node may share (ADR 27). A shared folder is another file system. So it
 * must not lie within the data of the job, where `du -x` would skip it.
 */
export function listSharedFolders(rules: PathRules): string[] {
  const { software, project, home, work, named, modules, included } = rules;
  const isData = (place: string): boolean =>
    [project, work, named, modules, included].some((places) => places.has(place));
  const fitting = [...new Set([...systemFolders, ...software])].filter(
    (folder) =>
      !contains('/etc', folder) &&
      ![...project, ...home].some((place) => contains(folder, place)) &&
      !listAncestors(folder).slice(1).some(isData),
  );
  const isOutermost = (folder: string): boolean => !fitting.some((one) => one !== folder && contains(one, folder));
  return fitting.filter(isOutermost);
}
