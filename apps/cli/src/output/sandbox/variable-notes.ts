import type { ProcessIo } from '../../process-io.js';

/** Variables that a worker or its shell sets, or that describe only the user's session. */
const ownVariable =
  /^(DAS_\w+|\w+_THREADS|GOMAXPROCS|LOKY_MAX_CPU_COUNT|CUDA_VISIBLE_DEVICES|TRACEPARENT|PATH|HOME|LANG|TMPDIR|(OLD)?PWD|SHELL|SHLVL|HOSTNAME|_)$/;

/** Returns a note if a command reads variables of the user's shell that the job does not get. A shell treats them as empty. */
export function listVariableNotes(text: string, passed: object, env: ProcessIo['env']): string[] {
  const used = new Set([...text.matchAll(/(?<!\\)\$\{?([A-Za-z_]\w*)/g)].map(([, name = '']) => name));
  const isAssigned = (name: string): boolean => new RegExp(`\\b(${name}=|(for|read) ${name}\\b)`).test(text);
  const names = [...used].filter(
    (name) => Object.hasOwn(env, name) && !Object.hasOwn(passed, name) && !ownVariable.test(name) && !isAssigned(name),
  );
  const options = names.map((name) => `--env ${name}`).join(' ');
  return names.length === 0
    ? []
    : [
        `the command uses $${names.join(', $')}, but jobs do not get the variables of your shell; unless the nodes set them, add ${options}`,
      ];
}
