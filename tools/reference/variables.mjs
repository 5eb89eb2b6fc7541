// Generates docs/reference/variables.md from the lists of extensions/workspace/local-workspaces.
import {
  notedVariables,
  plainVariables,
  sessionVariables,
} from '../../extensions/workspace/local-workspaces/dist/core/environment/session-variables.js';
import { basicVariables } from '../../extensions/workspace/local-workspaces/dist/core/environment/basic-variables.js';
import {
  harmlessVariables,
  secretWords,
} from '../../extensions/workspace/local-workspaces/dist/core/environment/harmless-variables.js';
import {
  debuggingVariables,
  machineVariables,
} from '../../extensions/workspace/local-workspaces/dist/core/environment/machine-variables.js';
import { joinBlocks } from './markdown.mjs';

const formatNames = (names) => `\`${names.replaceAll(' ', '`, `')}\``;

const formatGroups = (groups) =>
  Object.entries(groups)
    .map(([group, names]) => `- **${group}:** ${formatNames(names)}`)
    .join('\n');

export const formatVariables = () =>
  joinBlocks(
    '# Environment variables',
    '## Basic variables',
    'If a program passes the option `env` to the TypeScript client or to the Python client, its workers get the variables that this option names. Outside a sandbox, they also get the following ones, because processes need them to start and to find their software. Workers on your own machine also keep the [settings](settings.md) of `das`.',
    formatGroups(basicVariables),
    '## Harmless variables',
    'The basic variables and the following ones reach other machines without [a decision](workspace.md#variables). `*` stands for any text.',
    formatGroups(harmlessVariables),
    `A listed variable still needs a decision if its value has a URL with a login, or if its name has one of these words after a \`_\`: ${formatNames(secretWords)}. No variable with the value \`/dev/null\` needs one.`,
    '## Variables of the machine',
    "The option `env: 'all'` of the TypeScript client and of the Python client sends neither the basic variables, nor the settings of `das`, nor the following ones. A package may read them although the worker lacks them, both [in TypeScript](typescript.md#configuration-and-secrets) and [in Python](python-calls.md#environment-variables-in-a-sandbox).",
    formatGroups(
      Object.fromEntries(
        Object.entries(machineVariables).filter(([group, names]) => names !== harmlessVariables[group]),
      ),
    ),
    `The list also has these groups of the harmless variables: ${Object.keys(machineVariables)
      .filter((group) => machineVariables[group] === harmlessVariables[group])
      .join(', ')}.`,
    `A package may also read the variables for debugging, which \`env: 'all'\` sends: ${formatNames(debuggingVariables)}.`,
    '## Variables of a session',
    '`das retry` and `--resume` [compare your variables](workspace.md#changed-variables) with those of the earlier job. They ignore the [settings](settings.md) of `das` and the following ones, unless the command or `--env` names them. `*` stands for any text.',
    formatGroups(sessionVariables),
    'Sessions also set the following variables, but people use their names for data too, as in `TEMP=300 das run ./simulate.sh`. So they are compared like any other, unless they hold what a session would put there:',
    plainVariables.map(({ names, text }) => `- ${formatNames(names.join(' '))}: ${text}`).join('\n'),
    `These variables cause only a note: ${formatNames(notedVariables)}.`,
  );
