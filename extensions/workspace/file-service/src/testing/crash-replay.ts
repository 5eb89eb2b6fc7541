import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import type { ReplayPlan } from '@das/local-workspaces';

/** Begins the replay of a group in a process that dies after this number of calls. Returns false if the replay has fewer. */
export function crashReplay(plans: readonly ReplayPlan[], calls: number): boolean {
  const args = ['-I', '-S', '-B', join(__dirname, 'crash_replay.py'), join(__dirname, '../../python'), `${calls}`];
  const { status, stderr } = spawnSync('/usr/bin/python3', args, { input: JSON.stringify(plans), encoding: 'utf8' });
  if (status !== 0 && status !== 9) throw new Error(`the replay has failed: ${stderr}`);
  return status === 9;
}
