/** A quoted text, an escaped character or a comment. An open quote extends to the end. */
const literal = /'[^']*'?|"(?:\\.|[^"\\])*"?|\\.|(?<!\S)#[^\n]*/gs;

/**
 * Returns the first word of each command in shell text. The list can be incomplete, but it has no argument: it omits words with quotes, and
 * all that follows a here-document, an array or a change of the folder.
 */
export function listCommandWords(text: string): string[] {
  const [certain = ''] = text
    .replace(literal, '"')
    .split(/<<|(?<==)\(|\(\(|\[\[|\$\{[^}]*[;&|(]|\b(?:case|cd|pushd)\s/);
  return certain
    .split(/[;(\n]|(?<![<>])[&|]/)
    .flatMap((command) => /^\s*(?:\w+=\S*\s+)*([^\s"=<>)]+)(?![^\s<>)])/.exec(command)?.[1] ?? []);
}
