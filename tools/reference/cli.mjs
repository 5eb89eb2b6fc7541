// Generates the list of docs/reference/cli.md from the declarations of the commands.
import { buildProgram } from '../../apps/cli/dist/program.js';
import { getPath, listBelow } from '../../apps/cli/dist/definitions/command-tree.js';
import { toAnchor } from '../../docs/.vitepress/anchor.mjs';
import { formatSentence, joinBlocks } from './markdown.mjs';

const formatPath = (command) => `das ${getPath(command)}`;
const formatLink = (command) => `[\`${formatPath(command)}\`](#${toAnchor(formatPath(command))})`;
const listOptions = (command) => command.options.filter((option) => !option.hidden);

const formatOption = (command, option) =>
  `- \`${option.flags}\`: ${formatSentence(command.createHelp().optionDescription(option))}`;

/** Returns the text that `--help` prints after the options. */
function readEpilogue(command) {
  let text = '';
  command.configureOutput({ writeOut: (piece) => (text += piece) }).outputHelp();
  return text.replace(command.helpInformation(), '').trim();
}

/** Describes the options of a command in their groups. For options that an earlier command has too, it refers to that command. */
function formatOptions(command, commands) {
  const groups = new Map();
  const add = (key, text) => groups.set(key, [...(groups.get(key) ?? []), text]);
  for (const option of listOptions(command)) {
    const text = formatOption(command, option);
    const isEqual = (other) => listOptions(other).some((one) => formatOption(other, one) === text);
    const first = commands.find(isEqual);
    if (first === command) add(option.helpGroupHeading ?? 'Options:', text);
    else add(first, `\`${option.long}\``);
  }
  const [own, shared] = [true, false].map((isOwn) =>
    [...groups].filter(([key]) => (typeof key === 'string') === isOwn),
  );
  return [
    own.map(([heading, lines]) => [`**${heading}**`, lines.join('\n')]),
    shared.map(([first, flags]) => `**As for ${formatLink(first)}:** ${flags.join(', ')}`),
  ];
}

function formatCommand(command, _index, commands) {
  const help = command.createHelp();
  const epilogue = readEpilogue(command);
  return [
    `${command.parent.parent ? '###' : '##'} ${formatPath(command)}`,
    formatSentence(command.description()),
    `\`\`\`text\n${help.commandUsage(command)}\n\`\`\``,
    help
      .visibleArguments(command)
      .map((argument) => `- \`${argument.name()}\`: ${formatSentence(help.argumentDescription(argument))}`)
      .join('\n'),
    formatOptions(command, commands),
    epilogue && `\`\`\`text\n${epilogue}\n\`\`\``,
  ];
}

/** Returns the list of the commands. */
export function formatCli() {
  const program = buildProgram({}, '0');
  const commands = listBelow(program);
  const rows = commands
    .filter((command) => command.parent === program)
    .map((command) => {
      const purpose = formatSentence(command.summary() || command.description());
      return `| ${command.helpGroup().replace(':', '')} | ${formatLink(command)} | ${purpose.replaceAll('|', '\\|')} |`;
    });
  return joinBlocks(
    ['| group | command | purpose |', '| --- | --- | --- |', ...rows].join('\n'),
    '## Options of all commands',
    listOptions(program)
      .map((option) => formatOption(program, option))
      .join('\n'),
    commands.map(formatCommand),
  );
}
