import { readFileSync, readlinkSync } from 'node:fs';
import process from 'node:process';
import { tryOr, parseProcessStat } from '@das/kernel';
import type { WorkspaceManifest } from '../core/manifest.js';
import type { CallerAttributes, ProcessAttributes } from '../core/process-attributes.js';
import { parseProcessLimits } from '../core/process-limits.js';

const namespaces = ['cgroup', 'ipc', 'mnt', 'net', 'pid', 'time', 'user', 'uts'];

const readOwn = (name: string): string => tryOr(() => readFileSync(`/proc/self/${name}`, 'utf8').trim(), '');
const findField = (status: string, name: string): string => new RegExp(`^${name}:\t(.*)`, 'm').exec(status)?.[1] ?? '';

/** Returns what this process has inherited. Without /proc, there are no attributes. */
export function readProcessSettings(
  caller?: CallerAttributes,
): Pick<WorkspaceManifest, 'umask' | 'limits' | 'attributes'> {
  const status = readOwn('status');
  return {
    umask: Number.parseInt(findField(status, 'Umask') || '022', 8),
    limits: parseProcessLimits(readOwn('limits')),
    attributes: status === '' ? undefined : { ...caller, ...readAttributes(status) },
  };
}

function readAttributes(status: string): ProcessAttributes {
  const { nice, policy, priority } = parseProcessStat(readOwn('stat'));
  const groups = (process.getgroups?.() ?? []).sort((one, other) => one - other);
  return {
    nice: Number(nice),
    policy: [Number(policy), Number(priority)],
    cpus: findField(status, 'Cpus_allowed_list').split(',').flatMap(expandRange),
    groups: [...new Set([process.getegid?.() ?? 0, ...groups])],
    fixed: readFixed(status),
  };
}

function expandRange(range: string): number[] {
  const [first = 0, last = first] = range.split('-').map(Number);
  return Array.from({ length: last - first + 1 }, (_, index) => first + index);
}

function readFixed(status: string): ProcessAttributes['fixed'] {
  const joinFields = (...names: string[]): string => names.map((name) => findField(status, name)).join();
  const readNamespace = (name: string): string => tryOr(() => readlinkSync(`/proc/self/ns/${name}`), '');
  return {
    personality: readOwn('personality'),
    no_new_privs: joinFields('NoNewPrivs'),
    capabilities: joinFields('CapEff', 'CapBnd'),
    'seccomp filters': joinFields('Seccomp', 'Seccomp_filters'),
    // AppArmor has profiles that confine nothing, for example for an editor with a terminal.
    'security label': readOwn('attr/current').replace(/^.*\(unconfined\)$/, 'unconfined'),
    ...Object.fromEntries(namespaces.map((name) => [`${name} namespace`, readNamespace(name)])),
  };
}
