// Generates docs/reference/options.md from the schema of job options.
import {
  formatOptionUsage,
  optionFields,
  optionGroups,
  optionNeeds,
} from '../../libs/foundation/contracts/dist/index.js';
import { formatFacts, formatSentence, formatText, joinBlocks } from './markdown.mjs';

const introduction = `# Options of a job

Each option is a flag of \`das run\` and \`das retry\`, a field in the form of the dashboard, and a field of a submission over REST
and NATS. In a submission, times are milliseconds and sizes are bytes. A job is refused if one of its options would have no effect. A retry
keeps every option that it does not change. Rare options share the flags \`--set\` and \`--limit\`, which can be repeated. [\`das run\`](cli.md#das-run) has further flags, which name local files.`;

function formatOption(field) {
  const { flag, path, help, fallback, range, choices, needs } = field;
  return [
    `### \`${flag}\``,
    formatSentence(needs === undefined ? help : `${help}. Only for ${optionNeeds[needs]}`),
    formatFacts({
      Usage: `\`${formatOptionUsage(field)}\``,
      Field: `\`${path}\``,
      Default: formatText(fallback),
      Values: range ?? choices?.join(', '),
    }),
  ];
}

/** Returns the page. */
export const formatOptions = () =>
  joinBlocks(
    introduction,
    Object.entries(optionGroups).map(([group, heading]) => [
      `## ${heading}`,
      optionFields.filter((field) => field.group === group).map(formatOption),
    ]),
  );
