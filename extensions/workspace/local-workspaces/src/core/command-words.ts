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

const shellWord = /(?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|[^\s;&|()<>'"\\`])+/gs;
const quoting = /'([^']*)'|"((?:\\.|[^"\\])*)"|\\(.)/gs;

const removeComments = (text: string): string => text.replace(literal, (found) => (found.startsWith('#') ? '' : found));

/** Returns the words of shell text without their quotes. Comments are omitted. */
export function splitShellWords(text: string): string[] {
  const code = removeComments(text);
  // In `$(pwd)/data`, the rest of the word is no absolute path.
  return (code.replace(/[)`](?=["']?\/)/g, ' ?').match(shellWord) ?? []).map((word) => word.replace(quoting, '$1$2$3'));
}

/** Returns the words of each simple command in shell text, with their quotes. Redirections are omitted. */
export function splitCommands(text: string): string[][] {
  const code = removeComments(text).replaceAll('\\\n', '');
  const commands: string[][] = [[]];
  let end = 0;
  for (const { 0: word, index } of code.matchAll(shellWord)) {
    const operators = code.slice(end, index);
    end = index + word.length;
    if (/[;()`\n]|(?<![<>])[&|]/.test(operators)) commands.push([]);
    const isDescriptor = /^\d[<>]$/.test(code.slice(index, end + 1));
    if (!isDescriptor && !/[<>][&|]?$/.test(operators.trimEnd())) commands.at(-1)!.push(word);
  }
  return commands;
}

/** Returns shell text without the files of `> FILE` and `>> FILE`. */
export function removeOutputRedirections(text: string): string {
  const isOutput = (at: number): boolean => /(?<!<)>[|&]?$/.test(text.slice(0, at).trimEnd().slice(-3));
  return text.replace(shellWord, (word, at: number) => (isOutput(at) ? '' : word));
}

/** Returns the texts in a word that can be paths: `--out=x` and `sh -c 'cat x'` name `x`. Replaces `~` and the known variables. */
export function listPathTexts(word: string, variables: Readonly<Record<string, string>>): string[] {
  const expand = (text: string): string =>
    text
      .replace(/^~(?=\/)/, '$HOME')
      .replace(/\$(?:(\w+)|\{(\w+)\})/g, (all, bare?: string, braced?: string) => variables[bare ?? braced!] ?? all);
  const inner = /^[\w-]+\s/.test(word) ? splitShellWords(word) : [];
  return [word, ...inner]
    .flatMap((text) => [text, text.replace(/^-?-?[\w-]+=|^(-[A-Za-z]|@)(?=[/.~$])/, '')])
    .map(expand);
}
