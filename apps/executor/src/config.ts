import { resolve } from 'node:path';
import { labelsSetting, limits, sandboxSchema, variableNameRule, variableNameSchema, sshLabel } from '@das/contracts';
import { createSettings, integerSetting, optionalIntegerSetting, textSetting } from '@das/platform';
import { countCores } from '@das/platform/basics';
import { z } from 'zod';

const mib = 1024 * 1024;

const foldersMax = 64;
const folders = (meaning: string) =>
  z
    .string()
    .default('')
    .transform((text) => text.split(',').filter((path) => path !== ''))
    .refine((paths) => paths.length <= foldersMax && paths.every((path) => path.startsWith('/') && path !== '/'), {
      message: `must be at most ${foldersMax} absolute paths, none of them /`,
    })
    .describe(meaning);

/** The configuration of the executor. */
export const executorConfig = z.object({
  DAS_SLOTS: integerSetting(
    { min: 0, max: limits.slotsMax, default: countCores() },
    'Number of items that a node runs at the same time. `--slots` sets it. Default: the number of CPU cores; the nodes of one `das up` divide them. With 0, the node runs no scripts.',
  ).meta({ topic: 'machine' }),
  DAS_MEMORY_MB: optionalIntegerSetting(
    { min: 64, max: 1024 * mib },
    'Memory for all workers of this node together (MiB). Default: the memory of the machine or container, less 10 % (1 to 8 GiB) for the node.',
  ).meta({ topic: 'machine' }),
  DAS_IDLE_EXIT_MS: optionalIntegerSetting(
    { min: 1_000, max: Number.MAX_SAFE_INTEGER },
    'Time without work after which the node and its supervisor stop (ms). `das join --idle-exit` sets it. Default: never.',
  ),
  DAS_DRAIN_AT_MS: optionalIntegerSetting(
    { min: 0, max: Number.MAX_SAFE_INTEGER },
    'Time after which the node finishes its parts, and stops with its supervisor (ms since 1970). `das join --time-limit` sets it. Default: never.',
  ),
  DAS_STOP_SIGNAL: z
    .enum(['node', 'all'])
    .default('node')
    .describe(
      'Processes that receive SIGTERM at a stop. With all, which `das join` sets under Slurm, the node returns its parts at once, so that no item counts as crashed.',
    ),
  DAS_GPUS: textSetting(
    'GPUs for jobs: numbers or UUIDs as `nvidia-smi` shows them, separated by commas, or none. The nodes of one `das up` divide them. Default: CUDA_VISIBLE_DEVICES, or all GPUs.',
  ),
  DAS_LABELS: labelsSetting.meta({ topic: 'machine' }),
  DAS_PYTHON: textSetting(
    'Python interpreter for scripts (3.9 or newer). Default: the first of python3 on PATH, /usr/bin/python3 and /usr/local/bin/python3 that the script user can run.',
  ).meta({ topic: 'machine' }),
  DAS_SANDBOX: z
    .enum(['auto', ...sandboxSchema.options])
    .default('auto')
    .describe(
      'Sandbox for scripts (docs/reference/security.md). bwrap: bubblewrap. landlock: weaker. none: scripts have all rights of the user that runs the node. auto: bwrap if it works on this machine, otherwise landlock; if neither works, the node refuses sandbox jobs.',
    )
    .meta({ topic: 'sandbox' }),
  DAS_SANDBOX_START: z
    .enum(['eager', 'lazy'])
    .default('eager')
    .describe(
      'When the sandbox starts. eager: with the node. lazy: with its first job, which saves memory. Nodes that `das run` starts are lazy.',
    ),
  DAS_ALLOW_READ: folders(
    'Directories below which jobs may request --read: absolute paths, separated by commas. The option --allow-read sets it. Default: none.',
  ).meta({ topic: 'sandbox' }),
  DAS_ALLOW_WRITE: folders(
    'Directories below which jobs may request --read and --write: absolute paths, separated by commas. The option --allow-write sets it. Default: none.',
  ),
  DAS_AUTOSCALED: z
    .enum(['true', 'false'])
    .default('false')
    .describe(
      'Whether an autoscaler adds nodes while jobs wait. A job that fits no present node is then accepted, and waits without a limit. Set it on the control nodes, and give the added nodes the label temporary.',
    ),
  DAS_ALLOW_OWN: z
    .enum(['true', 'false'])
    .default('false')
    .describe(
      'Whether jobs may request all directories that the user of the node can access. `das up` on a loopback address sets true, unless it is false. With another address, and with `das join`, it is always false.',
    ),
  DAS_SCRIPT_READ_PATHS: folders(
    'Directories of this node that all scripts may read without --read: absolute paths, separated by commas. They must exist, and must not contain DAS_HOME. Default: none.',
  ).meta({ topic: 'sandbox' }),
  DAS_SCRIPT_UID_BASE: integerSetting(
    { min: 1_000, max: 2 ** 31 - 2_000, default: 64_000 },
    'First of 1,001 user IDs for workers. If the node runs as root, each worker gets its own user ID from this range. No other account may use these IDs.',
  ).meta({ topic: 'sandbox' }),
  DAS_SCRIPT_WRITE_PATHS: folders(
    'Directories of this node that all scripts may read and write without --write: absolute paths, separated by commas. They must exist, and must not contain DAS_HOME. The script users also need the file permissions. Default: none.',
  ),
  DAS_SCRIPT_ENV: z
    .string()
    .default('')
    .transform((text) => text.split(',').filter((name) => name !== ''))
    .refine((names) => names.every((name) => variableNameSchema.safeParse(name).success), {
      message: `must be ${variableNameRule}`,
    })
    .describe(
      'Names of environment variables of this node that all jobs get, separated by commas (`das up --env NAME`). Default: none.',
    ),
  DAS_HOME: z.string().default('.das').describe('Data directory of the node.'),
  DAS_SCRATCH: textSetting(
    'Directory for the private directories of workers. Each node creates a subdirectory with its name. Default: scratch in DAS_HOME.',
  ).meta({ topic: 'machine' }),
  DAS_CODE_CACHE: textSetting(
    'Directory for unpacked code bundles. Each node creates a subdirectory with its name. The script users must have access to it. Default: code in DAS_HOME.',
  ).meta({ topic: 'machine' }),
  DAS_OBJECTS: textSetting(
    'Storage for objects, see results-store. If it is a folder, the executor links files instead of copying them.',
  ),
  DAS_PIP_SOURCE: textSetting(
    'Source of the Python wheels for the requirements.txt of code bundles: a folder, or the URL of a package index. Default: none, so such bundles are refused.',
  ).meta({ topic: 'sandbox' }),
  DAS_OUTPUT_BUFFER_BYTES_MAX: integerSetting(
    { min: mib, default: 256 * mib },
    'Maximum size of output in memory while the store is unavailable (bytes), in addition to output on disk (DAS_SPOOL_BYTES_MAX). If it is exceeded, the node starts no new attempts.',
  ),
  DAS_SPOOL_BYTES_MAX: integerSetting(
    { min: mib, max: 1024 * 1024 * mib, default: 1024 * mib },
    'Maximum size of output on disk while the store is unavailable (bytes). This output survives a restart of the node. If the limit is exceeded, output stays in memory (DAS_OUTPUT_BUFFER_BYTES_MAX). The same limit applies separately to output files while their storage is unavailable; parts whose files exceed it wait.',
  ),
});
export type ExecutorConfig = Readonly<z.output<typeof executorConfig>>;
/** Injectable {@link executorConfig}. */
export class ExecutorSettings extends createSettings(executorConfig) {}

/** Sizes above which a node deletes the least recently used entries. */
export const cacheBytesMax = { code: 1024 * mib, files: 8 * 1024 * mib } as const;

/** Returns where pip finds wheels. */
export const getPipSources = ({ DAS_PIP_SOURCE: source }: ExecutorConfig) =>
  source !== undefined && URL.canParse(source)
    ? { findLinks: undefined, indexUrl: source }
    : { findLinks: source && resolve(source), indexUrl: undefined };

/** Returns the directory for bundles and packages. Parts of it are mounted in sandboxes. */
export const getCodeCacheFolder = ({ DAS_CODE_CACHE, DAS_HOME }: ExecutorConfig, node: string): string =>
  resolve(DAS_CODE_CACHE ?? `${DAS_HOME}/code`, node);

/** Returns the directory for the private directories of workers. */
export const getScratchFolder = ({ DAS_SCRATCH, DAS_HOME }: ExecutorConfig, node: string): string =>
  resolve(DAS_SCRATCH ?? `${DAS_HOME}/scratch`, node);

/** Returns the path of the file that stores the ID of the node, and whether the node is drained. */
export const getNodeRecordFile = ({ DAS_HOME }: ExecutorConfig, node: string): string =>
  resolve(DAS_HOME, 'nodes', `${node}.json`);

/** Returns the directory for commands that run once: the start markers that prevent a second run, and output that is not stored yet. */
export const getCommandFolder = ({ DAS_HOME }: ExecutorConfig, node: string): string =>
  resolve(DAS_HOME, 'commands', node);

/** Returns the directory in which output is kept while the store is unavailable. */
export const getSpoolFolder = ({ DAS_HOME }: ExecutorConfig, node: string): string => resolve(DAS_HOME, 'spool', node);

/** Returns whether a supervisor on another machine runs this node over SSH. */
export const isSshHost = ({ DAS_LABELS }: ExecutorConfig): boolean => DAS_LABELS['via'] === sshLabel.via;
