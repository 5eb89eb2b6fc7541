import type { ClusterClient } from '@das/api-client';
import { type EndpointOptions, resolveEndpoint } from '@das/cluster-home';
import type { Clock } from '@das/kernel';
import { SystemClock } from '@das/platform/basics';
import type { Command } from 'commander';
import { CliClient } from './client/cli-client.js';
import { refreshLogin } from './client/refresh-login.js';
import { type Presenter, choosePresenter } from './presenter.js';
import type { ProcessIo } from './process-io.js';

/** Options that every command accepts. */
export interface GlobalOptions extends EndpointOptions {
  readonly json?: boolean | undefined;
}

/** The environment, options and helpers of a command. */
export interface Context<Options extends GlobalOptions = GlobalOptions> extends Presenter {
  readonly io: ProcessIo;
  readonly options: Options;
  readonly clock: Clock;
  /** Returns a client of the cluster that the options and the environment specify. @throws UsageError. */
  createClient(): Promise<ClusterClient>;
}

export function createContext<Options extends GlobalOptions>(io: ProcessIo, options: Options): Context<Options> {
  const clock = new SystemClock();
  const form = choosePresenter(options, io);
  const createClient = async (): Promise<ClusterClient> =>
    new CliClient(await refreshLogin(await resolveEndpoint(options, io), io.env, clock), clock, form.note);
  return { ...form, io, options, clock, createClient };
}

/** Returns a context whose warnings, steps and errors begin with a prefix. Lines of JSON get none. */
export function withPrefix<Given extends Context>(context: Given, getPrefix: () => string): Given {
  const io = { ...context.io, err: (line: string) => context.say(`${getPrefix()}${line}`) };
  const { warn, say, report, reportError } = choosePresenter(context.options, io);
  return { ...context, io, warn, say, ...(context.options.json !== true && { report, reportError }) };
}

/** Returns a context whose steps share one client, so that each of them knows which nodes have failed. */
export function withOneClient<Options extends GlobalOptions>(context: Context<Options>): Context<Options> {
  let client: Promise<ClusterClient> | undefined;
  return { ...context, createClient: () => (client ??= context.createClient()) };
}

/** Returns a context with only the global options, for a command that has turned its own flags into a plan. */
export function withoutFlags({ options: { home, url, json }, ...context }: Context): Context {
  return { ...context, options: { home, url, json } };
}

/** Runs a command with its first argument and all its arguments. */
export type Action<Options extends GlobalOptions> = (
  context: Context<Options>,
  argument: string,
  all: readonly string[],
) => Promise<void>;

/** Turns an action into a handler for Commander. Only the command that runs is loaded, so that `das` starts fast. */
export type Bind = <Options extends GlobalOptions>(load: () => Promise<Action<Options>>) => (this: Command) => void;
