import { resolve } from 'node:path';
import { describeSurroundings, toSurroundingVariables } from '@das/contracts';
import { SystemClock, readEnvironment, readTimeZone } from '@das/platform/basics';
import type { PlaceOptions } from '../types.js';
import type { Env } from './discovery.js';

/** The state that a job inherits from this program. A pool keeps the state of its creation, so that all its sessions are alike. */
export interface ProcessContext {
  readonly folder: string;
  readonly variables: Env;
  /** Ms since 1970. */
  readonly readAt: number;
}

export const readProcessContext = (): ProcessContext => ({
  folder: process.cwd(),
  variables: readEnvironment(),
  readAt: new SystemClock().now(),
});

/** Returns the absolute paths for the option `include`. The hints of the cluster write the home folder as `~`. */
export const resolveIncludes = ({ include = [] }: PlaceOptions, { folder, variables }: ProcessContext): string[] =>
  include.map((path) =>
    resolve(
      folder,
      path.replace(/^~(?=\/|$)/, (tilde) => variables['HOME'] ?? tilde),
    ),
  );

let ofRuntime: Intl.ResolvedDateTimeFormatOptions | undefined;
/** The first call loads data for some 20 ms. */
const askRuntime = () => (ofRuntime ??= new Intl.DateTimeFormat().resolvedOptions());

/** Returns whether the option `env` has a name with the value undefined, which withholds that variable on purpose. */
const isRefused = (env: PlaceOptions['env'], name: string): boolean =>
  typeof env === 'object' && !Array.isArray(env) && Object.hasOwn(env, name) && Reflect.get(env, name) === undefined;

/** Returns the field `surroundings` of a sandbox job. */
export function readSurroundings({ env }: PlaceOptions, { variables }: ProcessContext): object {
  const zone = readTimeZone(variables);
  // Node.js goes by the name of the zone's file, also if a container has replaced its content.
  const isUtc = variables['TZ'] === undefined && zone !== 'UTC' && askRuntime().timeZone === 'UTC';
  const own = process.platform === 'win32' ? toSurroundingVariables(askRuntime()) : { TZ: isUtc ? 'UTC' : zone };
  const all = Object.entries({ ...variables, ...own });
  return describeSurroundings(Object.fromEntries(all.filter(([name]) => !isRefused(env, name))));
}
