// Generates docs/reference/variables.md from the lists of libs/remote-execution.
import {
  notedVariables,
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
    `These variables cause only a note: ${formatNames(notedVariables)}.`,
  );
