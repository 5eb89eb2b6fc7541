import { type StartCommand, type StartValues, findStartHelp, startFields } from '@das/contracts';
import { type Command, Option } from 'commander';
import { collect } from '../../job-options.js';
import { type ConfirmOptions, yesOption } from '../safety/confirm-loss.js';

/** Options of `das up` and `das join`. */
export type StartOptions = StartValues & ConfirmOptions;

/** Returns the options of a command that starts nodes. */
export function createStartOptions(command: StartCommand): Option[] {
  return startFields.flatMap((field) => {
    const { flag, value, isList, choices, conflicts = [] } = field;
    const help = findStartHelp(field, command);
    if (help === undefined) return [];
    const option = new Option(value ? `${flag} <${value}>` : flag, isList ? `${help}; can be repeated` : help);
    if (isList) option.argParser(collect);
    if (choices) option.choices(choices);
    return option.conflicts([...conflicts]).hideHelp(help === '');
  });
}

export function addStartOptions(command: Command, name: StartCommand): Command {
  for (const option of createStartOptions(name)) command.addOption(option);
  return command.option(...yesOption);
}
