// Generates the lists of environment variables for the Python client, so that its option `env` follows the rules of the TypeScript client.
import { basicVariables } from '../../extensions/workspace/local-workspaces/dist/core/environment/basic-variables.js';
import {
  debuggingVariables,
  machineVariables,
  secretNamePattern,
  wordPattern,
} from '../../extensions/workspace/local-workspaces/dist/core/environment/machine-variables.js';
import {
  plainVariables,
  sessionVariables,
} from '../../extensions/workspace/local-workspaces/dist/core/environment/session-variables.js';
import { localPatterns } from '../../extensions/workspace/local-workspaces/dist/core/variables.js';
import { settingNames, variableNameSchema } from '../../libs/foundation/contracts/dist/index.js';

const fromLists = (lists) => lists.join(' ').replaceAll('*', '.*');
const fromPatterns = (patterns) => patterns.map(({ source }) => source).join(' ');

const lists = {
  BASIC: fromLists(Object.values(basicVariables)),
  OF_DAS: `${fromLists(settingNames)} ${fromPatterns(localPatterns.ofDas)}`,
  MACHINE: `${fromLists(Object.values(machineVariables))} ${fromPatterns(localPatterns.ofSession)}`,
  SESSION: fromLists([...Object.values(sessionVariables), ...plainVariables.flatMap(({ names }) => names)]),
  DEBUGGING: fromLists([debuggingVariables]),
  SENDABLE: variableNameSchema.toJSONSchema().pattern,
};

const formatList = ([name, text]) => `${name} = r"""\n${text.match(/\S.{0,118}(?= |$)|\S+/g).join('\n')}\n"""`;

/** Returns the text of the module `das_node._client.jobs.variable_names`. */
export const formatPythonVariables = () =>
  `"""Do not edit: \`node tools/generate-docs.mjs\` generates this module from the lists of environment variables."""

# Each word of these lists is a regular expression for a whole name.
${Object.entries(lists).map(formatList).join('\n')}

PLAIN_VALUE = r'${wordPattern.source}'
SECRET_NAME = r'(?i)${secretNamePattern.source}'
`;
