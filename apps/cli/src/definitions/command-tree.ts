import type { Command, Option } from 'commander';
import { examples } from './help-texts.js';

/** Returns the words of a command after `das`, such as `node drain`. */
export const getPath = (command: Command): string =>
  command.parent?.parent ? `${getPath(command.parent)} ${command.name()}` : command.name();

/** Returns the subcommands that the help shows, without `help`. */
export function listSubcommands(command: Command): Command[] {
  const visible = command.createHelp().visibleCommands(command);
  return command.commands.filter((one) => visible.includes(one));
}

/** Returns the visible commands at all levels below a command. */
export const listBelow = (command: Command): Command[] =>
  listSubcommands(command).flatMap((one) => [one, ...listBelow(one)]);

/** Returns what `das` prints without arguments. It fits on a screen of 24 lines. */
export function formatOverview(program: Command): string {
  const commands = listSubcommands(program);
  const groups = [...new Set(commands.map((one) => one.helpGroup()))].flatMap((heading) => {
    const members = commands.filter((one) => one.helpGroup() === heading);
    const plain = members.filter((one) => one.commands.length === 0).map((one) => one.name());
    const nested = members.filter((one) => one.commands.length > 0).map((one) => `${one.name()} ${joinNames(one)}`);
    return [plain.join('  '), ...nested].filter(Boolean).map((line, at) => (at === 0 ? heading : '').padEnd(11) + line);
  });
  return `Examples:\n${examples}\n\n${groups.join('\n')}\n\n\`das --help\` describes the commands, and \`das COMMAND -h\` their flags.\n`;
}

const joinNames = (group: Command): string =>
  listSubcommands(group)
    .map((one) => one.name())
    .join('|');

/** The completions of a value: the names of files or folders, or fixed words. An empty list offers nothing. */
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

/** The words that can follow a command such as `das node drain`. */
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

/** Returns whether the first argument of the command `path` is the ID of a job. */
export const takesJob = (path: string): boolean => /^(retry|results|files|logs|failures|cancel|job \w+)$/.test(path);

/** Returns a row for a command and for each visible command below it. */
export function listCommands(command: Command, path = command.name()): CommandRow[] {
  const help = command.createHelp();
  const below = listSubcommands(command);
  const subcommands = below.map((one) => ({ name: one.name(), summary: summarize(help.subcommandDescription(one)) }));
  const [first] = command.registeredArguments;
  const values = takesJob(getPath(command)) ? ['last'] : (first?.argChoices ?? findValues(first?.name() ?? ''));
  return [
    { path, subcommands, flags: listFlags(command), values },
    ...below.flatMap((one) => listCommands(one, `${path} ${one.name()}`)),
  ];
}
