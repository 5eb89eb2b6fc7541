const prefix = 'note: ';
/** Commands have a smaller indent, so a text of a node cannot pass for one. */
const indent = ' '.repeat(prefix.length);
/** The person can want to copy what follows, and a line break would cut it. */
const startOfCommand = /`|\bdas [a-z]| -|\n|$/;

/** Returns the text of a note. On a terminal with `columns`, its prose breaks between words. */
export function formatNote(message: string, columns?: number): string {
  if (!columns) return prefix + message;
  const end = message.search(startOfCommand);
  const [first = '', ...words] = message.slice(0, end).split(' ');
  const lines = [prefix + first];
  for (const word of words) {
    const longer = `${lines.at(-1)} ${word}`;
    if (longer.length <= columns) lines[lines.length - 1] = longer;
    else lines.push(indent + word);
  }
  return lines.join('\n') + message.slice(end);
}
