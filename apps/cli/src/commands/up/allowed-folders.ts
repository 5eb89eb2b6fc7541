import { existsSync } from 'node:fs';
import type { Context } from '../../context.js';
import { createValueError } from '../../core/parse.js';
import { resolveNodePath } from '../../input/node-paths.js';
import type { StartOptions } from './up-options.js';

/**
 * Turns `--allow-read` and `--allow-write` into their settings. So they are saved, and reach the nodes, like all other settings.
 * @throws UsageError.
 */
export function withAllowedFolders<Options extends StartOptions>(context: Context<Options>): Context<Options> {
  const { options, io } = context;
  const toSetting = (name: string, flag: string, given: readonly string[] | undefined): Record<string, string> => {
    const paths = given?.map((path) => resolveNodePath(path, io));
    const wrong = paths?.find((path) => path === '/' || path.includes(',') || !existsSync(path));
    if (wrong !== undefined)
      throw createValueError(wrong, 'a folder for jobs', flag, 'an existing folder below /, without a comma');
    return paths === undefined ? {} : { [name]: paths.join(',') };
  };
  const env = {
    ...io.env,
    ...toSetting('DAS_ALLOW_READ', '--allow-read', options.allowRead),
    ...toSetting('DAS_ALLOW_WRITE', '--allow-write', options.allowWrite),
  };
  return { ...context, io: { ...io, env } };
}
