// Generates docs/reference/variables.md from the lists of libs/remote-execution.
import {
  notedVariables,
  plainVariables,
  sessionVariables,
} from '../../libs/remote-execution/dist/core/environment/session-variables.js';
import { joinBlocks } from './markdown.mjs';

const formatNames = (names) => `\`${names.replaceAll(' ', '`, `')}\``;

export const formatVariables = () =>
  joinBlocks(
    '# Variables of a session',
    '`das retry` and `--resume` [compare your variables](jobs.md#changed-variables) with those of the earlier job. They ignore the [settings](settings.md) of `das` and the following ones, unless the command or `--env` names them. `*` stands for any text.',
    Object.entries(sessionVariables)
      .map(([group, names]) => `- **${group}:** ${formatNames(names)}`)
      .join('\n'),
    'Sessions also set the following variables, but people use their names for data too, as in `TEMP=300 das run ./simulate.sh`. So they are compared like any other, unless they hold what a session would put there:',
    plainVariables.map(({ names, text }) => `- ${formatNames(names.join(' '))}: ${text}`).join('\n'),
    `These variables cause only a note: ${formatNames(notedVariables)}.`,
  );
