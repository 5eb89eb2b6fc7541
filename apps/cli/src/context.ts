import type { ClusterClient } from '@das/client';
import type { Clock } from '@das/kernel';
import { SystemClock } from '@das/platform/basics';
import { CliClient } from './client/cli-client.js';
import { type GlobalOptions, resolveEndpoint } from './client/endpoint.js';
import type { World } from './world.js';

/** The environment, options and helpers of a command. */
export interface Context<Options extends GlobalOptions = GlobalOptions> {
  readonly world: World;
  readonly options: Options;
  readonly clock: Clock;
  /** Returns a client of the cluster that the options and the environment specify. @throws UsageError. */
  createClient(): Promise<ClusterClient>;
  /** Prints a note on standard error. A note is not an error. */
  note(message: string): void;
  /** With `--json`, prints `value` as JSON. Otherwise prints `text`. */
  print(value: unknown, text: string): Promise<void>;
}

export function createContext<Options extends GlobalOptions>(world: World, options: Options): Context<Options> {
  const clock = new SystemClock();
  const isJson = options.json === true;
  const note = (message: string): void =>
    world.err(isJson ? JSON.stringify({ event: 'note', message }) : `note: ${message}`);
  return {
    world,
    options,
    clock,
    createClient: async () => new CliClient(await resolveEndpoint(options, world), clock, note),
    note,
    print: (value, text) => world.out(`${isJson ? JSON.stringify(value) : text}\n`),
  };
}
