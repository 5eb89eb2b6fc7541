import type { Command } from 'commander';

/** Collects the values of an option that can be repeated. */
export const collect = (value: string, before: readonly string[] = []): string[] => [...before, value];

/** Adds options to a command. The keys are their flags, and the values are their descriptions, with {@link collect} if they can be repeated. */
export function addOptions(
  command: Command,
  options: Readonly<Record<string, string | readonly [string, typeof collect]>>,
): Command {
  for (const [flags, text] of Object.entries(options)) {
    if (typeof text === 'string') command.option(flags, text);
    else command.option(flags, ...text);
  }
  return command;
}

/** Adds the options that select the nodes of a job. */
export function addPlacementOptions(command: Command): Command {
  return addOptions(command, {
    '--node <names>': 'nodes that may run the job: names or IDs, separated by commas (default: all)',
    '--label <k=v>': [
      'label that the nodes must have (DAS_LABELS): K=V, K=V1,V2 for one of several values, or K; can be repeated',
      collect,
    ],
  });
}

/** Adds the options that limit the resources of a job. */
export function addLimitOptions(command: Command): Command {
  return addOptions(command, {
    '--memory <size>':
      "memory limit for a worker and its child processes, e.g. 512M (default and maximum: the node's limit, 2G)",
    '--cpu-time <time>': 'CPU time limit for each process of a part, in whole seconds, e.g. 60s (default: none)',
    '--max-time <time>': 'time limit for one attempt of a part, e.g. 5m (default: none)',
    '--processes <n>':
      "maximum number of processes and threads at the same time (default and maximum: the node's limit, 256)",
    '--file-size <size>': "size limit for each written file (default and maximum: the node's limit, 1G)",
    '--scratch <size>':
      "size limit for all files of a worker, if the sandbox can enforce it (default and maximum: the node's limit, 256M)",
    '--item-output <size>': 'size limit for the result of one item (default and maximum: 16M)',
    '--part-output <size>': 'size limit for the results of one part (default: none)',
    '--log-size <size>': 'size limit for the printed output of one attempt, up to 64M (default: 1000000)',
    '--log-rate <n>': 'maximum number of lines that one attempt prints per second, up to 100000 (default: 4000)',
  });
}

/** Adds the options that describe a job, except its input. */
export function addSettingOptions(command: Command): Command {
  addOptions(command, {
    '--include <path>': [
      "additional files for the script: a file, a folder or a quoted pattern, below the script's folder; can be repeated",
      collect,
    ],
    '--entry <file>':
      'script to run in a folder or archive (default: main, job, __main__ or index, or the only script at the top level)',
    '--param <k=v>': [
      'parameter of the script; the value is JSON if it is valid JSON, else text; can be repeated',
      collect,
    ],
    '--param-json <file>': 'file with parameters as one JSON object; --param overrides them',
    '--items-per-part <n>': 'number of items in a part, 1 to 1000000 (default: adjusted to parts of about 1 s)',
    '--timeout <time>': 'an attempt is stopped if it makes no progress for this time, 100ms to 24h (default: none)',
    '--deadline <time>': 'time after which the job fails if it has not ended, 1s to 30d (default: none)',
    '--retries <n>': 'number of retries of a failed item, 0 to 100 (default: 2)',
    '--retry-delay <time>':
      'pause before the first retry, up to 10m; it doubles with each retry (default: none, then 1s, 2s, up to 60s)',
    '--tolerate <share>': 'items that may fail without failing the job: a share like 5%, or a number (default: 0)',
    '--halt <when>':
      'stop when more items failed than tolerated: soon (running parts end normally) or now (default: all items run)',
    '--priority <n>': 'weight relative to other jobs, 1 to 1000 (default: 100)',
    '--concurrency <n>': 'maximum number of slots that the job uses, 1 to 100000 (default: all)',
    '--buckets <n>': 'number of reduce parts, 1 to 1024 (default: two per slot, at most 64)',
    '--output-dir <dir>':
      'folder for the files that the script leaves in its working directory; {n} is replaced by the number of the item. With this option, the result is printed only if --output is also given',
    '--output-size <size>': 'size limit for the files that one item returns, see --output-dir (default: 10G)',
    '--strict-json': 'reject results with NaN or infinite numbers (default: these numbers become null)',
    '--network': 'allow the job to use the network of the nodes (default: no network access)',
    '--venv <dir>':
      'Python virtual environment for the script: a folder on the nodes that scripts can read (DAS_SCRIPT_READ_PATHS)',
    '--language <name>':
      'language of the script: python, javascript or wasm (default: detected from the file extension)',
    '--name <name>': 'name of the job in lists (default: the file name of the script)',
    '--output <file>':
      'file for the result, created when the result is complete (default: -, which is standard output)',
  });
  return addLimitOptions(addPlacementOptions(command));
}
