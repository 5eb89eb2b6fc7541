/* Shows the command of an item for `--dry-run`. The workers never use this text. */
import { listMembers } from '@das/input';
import { trimTrailingSlashes } from '@das/kernel';
import { formatShellWords } from '../format.js';
import { replaceInShell, replaceInWord } from './placeholders.js';

/** Returns shell text, or a program with its arguments, with the values of an item. `json` is the item, and `number` counts from 1. */
export function previewCommand(command: string | readonly string[], json: string, number: number): string {
  let isUsed = false;
  const fill = (name: string): string | undefined => {
    const value = name === '#' ? String(number) : findValue(name, json);
    isUsed ||= value !== undefined;
    return value;
  };
  const text =
    typeof command === 'string'
      ? fillShell(command, fill)
      : command.map((word) => quote(replaceInWord(word, fill))).join(' ');
  return isUsed ? text : `echo ${quote(toText(json))} | ${/[;&|\n]/.test(text) ? `(${text})` : text}`;
}

/** Single quotes protect nothing in double quotes, backticks or a here-document. Such a text gets variables, as it does in a worker. */
function fillShell(command: string, fill: (name: string) => string | undefined): string {
  const assignments: string[] = [];
  const text = replaceInShell(command, (name) => {
    const value = fill(name);
    if (value === undefined || quote(value) === value) return value;
    if (!/["`]|<</.test(command)) return quote(value);
    const variable = `item${assignments.length + 1}`;
    assignments.push(`${variable}=${quote(value)}; `);
    return `\${${variable}+"$${variable}"}`;
  });
  return assignments.join('') + text;
}

/** Returns one word of bash on one line. A terminal would obey or hide control characters, so their bytes are written as numbers. */
function quote(value: string): string {
  if (!/[\p{Cc}\p{Bidi_C}]/u.test(value)) return formatShellWords([value]);
  const toBytes = (sign: string): string => Buffer.from(sign).toString('hex').replaceAll(/../g, '\\x$&');
  return `$'${value.replaceAll(/[\p{Cc}\p{Bidi_C}'\\]/gu, toBytes)}'`;
}

function findValue(name: string, json: string): string | undefined {
  const [, field = '', modifier = ''] = /^(.*?)(\.|\/\/|\/\.|\/|)$/.exec(name) ?? [];
  if (field === '') return modify(toText(json), modifier);
  const members = listMembers(json);
  const [whole, part] = [members?.get(name), members?.get(field)];
  if (whole !== undefined) return toFieldText(whole);
  return part === undefined ? undefined : modify(toFieldText(part), modifier);
}

const toText = (json: string): string => (json.startsWith('"') ? (JSON.parse(json) as string) : json);
const toFieldText = (json: string): string => (json === 'null' ? '' : toText(json));

/** Equals `modify` in `program.py`. */
function modify(text: string, modifier: string): string {
  const dropName = (path: string): string => path.slice(0, path.lastIndexOf('/') + 1);
  if (modifier === '//')
    return trimTrailingSlashes(dropName(trimTrailingSlashes(text))) || (text.startsWith('/') ? '/' : '.');
  const name = modifier.startsWith('/') ? text.slice(text.lastIndexOf('/') + 1) : text;
  return modifier.endsWith('.') ? name.replace(/\.[^/.]*$/, '') : name;
}
