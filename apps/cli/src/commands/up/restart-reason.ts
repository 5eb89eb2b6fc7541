import { existsSync, readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { tryOr } from '@das/kernel';
import { locateProgram } from '@das/kernel/installation';
import { type Inheritance, listUnmetAttributes, readProcessSettings } from '@das/remote-execution';

/** What a cluster has from the command that has started it. /proc hides a part of this from a client with other groups. */
interface StartRecord extends Inheritance {
  readonly pid: number;
  readonly programs: readonly string[];
}

const getFile = (home: string): string => join(home, 'inherited.json');

/** Records what this supervisor has inherited. @throws file system errors. */
export function recordInheritance(home: string, programs = [process.execPath, locateProgram('node')]): Promise<void> {
  const record: StartRecord = { ...readProcessSettings(), pid: process.pid, programs };
  return writeFile(getFile(home), JSON.stringify(record), { mode: 0o600 });
}

/** Returns why the cluster of a supervisor cannot run items as this process would. A missing or damaged record gives no reason. */
export const findRestartReason = (home: string, supervisor: number): string | undefined =>
  tryOr(() => {
    const record = JSON.parse(readFileSync(getFile(home), 'utf8')) as StartRecord;
    if (record.pid !== supervisor) return undefined;
    if (!record.programs.every((path) => existsSync(path))) return 'its installation was removed';
    const unmet = listUnmetAttributes(readProcessSettings(), record);
    return unmet.length === 0 ? undefined : `it lacks the ${unmet.join(', ')} of this command`;
  }, undefined);
