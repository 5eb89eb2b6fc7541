const prefix = 'note: ';
/** Commands have a smaller indent, so a text of a node cannot pass for one. */
const indent = ' '.repeat(prefix.length);

/** A word of a shell. An apostrophe inside a word, as in "job's", begins no quotation. */
const word = String.raw`(?:(?<![^\s=])'[^']*'|\S)+`;
/** A further word of a command. The command ends at punctuation. */
const further = String.raw`(?<![,;.)]) ${word}`;
const flag = String.raw`-${word}(?:(?! -)${further})?`;
/** The person can want to copy a command or flags with their values, and a line break would cut them. So each is one unit. */
const units = new RegExp(
  ['\\S*`[^`]*`\\S*', `das(?= [a-z])(?:${further})+`, `${flag}(?:(?<![,;.)]) ${flag})*`, word].join('|'),
  'g',
);

/** Returns the text of a note. On a terminal with `columns`, its first line breaks between words. Further lines are commands. */
export function formatNote(message: string, columns?: number): string {
  if (!columns) return prefix + message;
  const [prose = '', ...commands] = message.split('\n');
  const [first = '', ...rest] = prose.match(units) ?? [];
  const lines = [prefix + first];
  for (const unit of rest) {
    const longer = `${lines.at(-1)} ${unit}`;
    if (longer.length <= columns) lines[lines.length - 1] = longer;
    else lines.push(indent + unit);
  }
  return [...lines, ...commands].join('\n');
}
