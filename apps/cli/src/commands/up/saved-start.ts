import { savedOptionsSchema } from '@das/contracts';
import { type Homes, type SavedStart, readHomeRecord, resolveOwnHome, updateHomeRecord } from '@das/cluster-home';
import { getErrorMessage } from '@das/kernel';
import type { Context } from '../../context.js';
import {
  describeForgottenData,
  describeIgnoredBind,
  describeNewAddress,
  describeUnknownSettings,
  listRestoredSettings,
  selectSettings,
} from '../../core/saved-start.js';
import { isReachable } from '../../output/cluster/command-lines.js';
import { confirmLoss } from '../confirm-loss.js';
import type { StartOptions } from './up-options.js';

type Command = keyof Homes;

const withSettings = <Given extends Context>(context: Given, settings: SavedStart['settings']): Given => ({
  ...context,
  io: { ...context.io, env: { ...settings, ...context.io.env } },
});

/**
 * Adds the options and settings of the last start in `home`, unless the user gives others, and prints a note about them.
 * Warns of settings that have no effect.
 * @throws UsageError if `--reset` would forget where the data is, and the user does not confirm this.
 */
export async function applySavedStart<Options extends StartOptions>(
  context: Context<Options>,
  command: Command,
  home: string,
): Promise<Context<Options>> {
  const { options, io } = context;
  if (options.reset === true && options.supervised !== true && command === 'up') await confirmReset(context, home);
  const saved = options.reset === true ? undefined : (await readHomeRecord(home))[command];
  const ignored = describeIgnoredBind(io.env, options.bind ?? saved?.options.bind);
  for (const warning of [...describeUnknownSettings({ ...saved?.settings, ...io.env }), ...ignored])
    context.warn(warning);
  if (saved === undefined) return context;
  const recalled = listRestoredSettings(saved, { options, settings: io.env });
  if (recalled.length > 0)
    context.note(
      `as at the last start: ${recalled.join(' ')} (give other values to change them, or --reset to forget them)`,
    );
  return withSettings({ ...context, options: { ...saved.options, ...options } }, saved.settings);
}

async function confirmReset(context: Context<StartOptions>, home: string): Promise<void> {
  // `--reset` also replaces a record that is refused.
  const record = await readHomeRecord(home).catch(() => undefined);
  const loss = describeForgottenData(record?.up?.settings ?? {}, context.io.env);
  if (loss !== undefined) await confirmLoss(context, loss);
}

/** Prints a note if other machines will no longer find the cluster. No machine can use the address of a loopback cluster. */
export async function noteNewAddress({ options, note }: Context<StartOptions>, home: string): Promise<void> {
  const last = (await readHomeRecord(home).catch(() => undefined))?.up;
  const text = last && describeNewAddress(last.options.bind, options.bind);
  if (text !== undefined && isReachable(last!.options)) note(text);
}

/** Saves the options and settings for the next start. Call it only after a successful start, so that a wrong value is not saved. */
export async function saveStart(context: Context<StartOptions>, command: Command, home: string): Promise<void> {
  const { options, io } = context;
  const start = { options: savedOptionsSchema.parse(options), settings: selectSettings(io.env) };
  await updateHomeRecord(home, { [command]: start }).catch((thrown: unknown) =>
    context.note(`the options cannot be saved for the next start: ${getErrorMessage(thrown)}`),
  );
}

/** Adds the settings that the nodes of the home use, for a command that checks them. */
export async function withSavedSettings(context: Context): Promise<Context> {
  const home = resolveOwnHome(context.options, context.io);
  const record = home === undefined ? undefined : await readHomeRecord(home);
  return withSettings(context, (record?.up ?? record?.join)?.settings ?? {});
}
