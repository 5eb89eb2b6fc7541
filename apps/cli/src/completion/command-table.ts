import type { Command, Option } from 'commander';
import { listSubcommands } from '../tree/command-tree.js';

/** What a shell offers for a value: the names of files or folders, or fixed words. An empty list offers nothing. */
export type Values = 'files' | 'folders' | readonly string[];

/** A subcommand or a flag, with one short line about it. */
export interface Word {
  readonly name: string;
  readonly summary: string;
}

/** `values` is undefined if the flag takes no value. */
export interface Flag extends Word {
  readonly values: Values | undefined;
}

/** What can follow a command such as `das node drain`. */
export interface CommandRow {
  readonly path: string;
  readonly subcommands: readonly Word[];
  readonly flags: readonly Flag[];
  readonly values: Values;
}

const suggestions = new WeakMap<Option, readonly string[] | undefined>();

/** Sets the values that a shell offers for a flag. Unlike with `choices`, the command checks the value itself, with a better message. */
export function suggest(option: Option, values: readonly string[] | undefined): Option {
  suggestions.set(option, values);
  return option;
}

function findValues(placeholder: string): Values {
  if (/^(files?|paths?|script|program|folder)$/.test(placeholder)) return 'files';
  return placeholder === 'dir' ? 'folders' : [];
}

/** Returns the first clause of a description. */
const summarize = (text: string): string => text.split(/[;:] |\. | \(/)[0] ?? '';

function listFlags(command: Command): Flag[] {
  const help = Object.assign(command.createHelp(), { showGlobalOptions: true });
  return [...help.visibleOptions(command), ...help.visibleGlobalOptions(command)].flatMap((option) => {
    const placeholder = /[<[]([\w-]*)/.exec(option.flags)?.[1];
    const values =
      placeholder === undefined ? undefined : (option.argChoices ?? suggestions.get(option) ?? findValues(placeholder));
    const names = [option.long, option.short].filter((name) => name !== undefined);
    return names.map((name) => ({ name, summary: summarize(option.description), values }));
  });
}

/** Returns a row for a command and for each visible command below it. */
export function listCommands(command: Command, path = command.name()): CommandRow[] {
  const help = command.createHelp();
  const below = listSubcommands(command);
  const subcommands = below.map((one) => ({ name: one.name(), summary: summarize(help.subcommandDescription(one)) }));
  const [first] = command.registeredArguments;
  const values = first?.name() === 'id' ? ['last'] : (first?.argChoices ?? findValues(first?.name() ?? ''));
  return [
    { path, subcommands, flags: listFlags(command), values },
    ...below.flatMap((one) => listCommands(one, `${path} ${one.name()}`)),
  ];
}
