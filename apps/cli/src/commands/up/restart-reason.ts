import { existsSync, readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { tryOr } from '@das/kernel';
import { locateProgram } from '@das/kernel/installation';
import { type Inheritance, listUnmetAttributes, readProcessSettings } from '@das/local-workspaces';

/** The attributes that a cluster has from the command that has started it. /proc hides a part of this from a client with other groups. */
interface StartRecord extends Inheritance {
  readonly pid: number;
  readonly uid: number | undefined;
  readonly programs: readonly string[];
}

const getFile = (home: string): string => join(home, 'inherited.json');

/** Records what this supervisor has inherited. @throws file system errors. */
export function recordInheritance(home: string, programs = [process.execPath, locateProgram('node')]): Promise<void> {
  const record: StartRecord = { ...readProcessSettings(), pid: process.pid, uid: process.getuid?.(), programs };
  return writeFile(getFile(home), JSON.stringify(record), { mode: 0o600 });
}

/** Returns why the cluster of a supervisor cannot run items as this process would. A missing or damaged record gives no reason. */
export const findRestartReason = (home: string, supervisor: number): string | undefined =>
  tryOr(() => {
    const record = JSON.parse(readFileSync(getFile(home), 'utf8')) as StartRecord;
    // With another ID, as after `unshare -r`, this process could not start the servers of the home again.
    if (record.pid !== supervisor || record.uid !== process.getuid?.()) return undefined;
    if (!record.programs.every((path) => existsSync(path))) return 'its installation was removed';
    const unmet = listUnmetAttributes(readProcessSettings(), record);
    return unmet.length === 0 ? undefined : `it lacks the ${unmet.join(', ')} of this command`;
  }, undefined);
