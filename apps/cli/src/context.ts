import type { ClusterClient } from '@das/client';
import type { Clock } from '@das/kernel';
import { SystemClock } from '@das/platform/basics';
import type { Command } from 'commander';
import { CliClient } from './client/cli-client.js';
import { type GlobalOptions, resolveEndpoint } from './client/endpoint.js';
import { refreshLogin } from './client/refresh-login.js';
import { type Form, chooseForm } from './form.js';
import type { ProcessIo } from './process-io.js';

/** The environment, options and helpers of a command. */
export interface Context<Options extends GlobalOptions = GlobalOptions> {
  readonly io: ProcessIo;
  readonly options: Options;
  readonly clock: Clock;
  readonly form: Form;
  /** Returns a client of the cluster that the options and the environment specify. @throws UsageError. */
  createClient(): Promise<ClusterClient>;
  /** Prints a note on standard error. A note is not an error. */
  readonly note: (message: string) => void;
  /** Prints a fact on standard error, see {@link Form.format}. */
  readonly report: (value: unknown, ...lines: string[]) => void;
  /** With `--json`, prints `value` as JSON. Otherwise prints `text`. */
  print(value: unknown, text: string): Promise<void>;
}

export function createContext<Options extends GlobalOptions>(io: ProcessIo, options: Options): Context<Options> {
  const clock = new SystemClock();
  const form = chooseForm(options);
  const report: Context['report'] = (value, ...lines) => form.format(value, ...lines).forEach((line) => io.err(line));
  const note = (message: string): void => report({ event: 'note', message }, `note: ${message}`);
  return {
    io,
    options,
    clock,
    createClient: async () =>
      new CliClient(await refreshLogin(await resolveEndpoint(options, io), io.env, clock), clock, note),
    form,
    report,
    note,
    print: (value, text) => io.out(`${form.format(value, text).join('\n')}\n`),
  };
}

/** Returns a context whose steps share one client, so that each of them knows which nodes have failed. */
export function withOneClient<Options extends GlobalOptions>(context: Context<Options>): Context<Options> {
  let client: Promise<ClusterClient> | undefined;
  return { ...context, createClient: () => (client ??= context.createClient()) };
}

/** Runs a command with its first argument and all its arguments. */
export type Action<Options extends GlobalOptions> = (
  context: Context<Options>,
  argument: string,
  all: readonly string[],
) => Promise<void>;

/** Turns an action into a handler for Commander. Only the command that runs is loaded, so that `das` starts fast. */
export type Bind = <Options extends GlobalOptions>(
  load: () => Promise<Action<Options>>,
) => (this: Command) => Promise<void>;
