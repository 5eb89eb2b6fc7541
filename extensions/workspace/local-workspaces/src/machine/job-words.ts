/* Finds the words of a job that can be paths. The command is split before its placeholders are filled, so a value never becomes syntax. */
import {
  type FoundPlaceholder,
  type ItemValues,
  findPlaceholders,
  findValue,
  meansAllValues,
  runsItems,
} from '@das/contracts/parallel';
import { listPathTexts, splitShellWords } from '../core/command-words.js';
import type { WorkspaceManifest } from '../core/manifest.js';

/** Tools read these variables as a part of their command line. */
const argumentVariables = ['TAR_OPTIONS', 'JDK_JAVA_OPTIONS', 'JAVA_TOOL_OPTIONS', 'NODE_OPTIONS', 'PERL5OPT'];

/** A node may read the paths of `fixed` words, and change the others. A `completed` word has its folder from the command. */
export type Words = Partial<Record<'fixed' | 'varying' | 'completed', readonly string[]>>;

/** Returns whether a text can lead out of a folder without a link. It also works on JSON. */
export const mayLeave = (text: string): boolean => /(^|")\/|\.\./.test(text);

const toText = (value: unknown): string => (typeof value === 'string' ? value : JSON.stringify(value));

/** Returns the number of texts that count from the folder of the job. The last one is the argument of `cd`. */
const countUnmoved = (texts: readonly string[]): number =>
  [...texts, 'cd'].findIndex((text) => /^(cd|pushd)$/.test(text)) + 2;
const selectKnown = (texts: readonly string[], count = countUnmoved(texts)): string[] =>
  texts.filter((text, at) => at < count || text.startsWith('/'));

export class JobWords {
  /** The words that are equal for all items. */
  readonly fixed: readonly string[];
  /** Whether an item within the folder of the job can name a path outside it. */
  readonly leadsOutside: boolean;
  readonly #templates: ReadonlyArray<{ readonly text: string; readonly isMoved: boolean }>;

  constructor(
    private readonly job: Pick<
      WorkspaceManifest,
      'code' | 'shellText' | 'params' | 'variables' | 'transfer' | 'interpreterFlags'
    >,
  ) {
    const { code, shellText = '', params, variables, transfer, interpreterFlags = [] } = job;
    const { words = [], values } = code.command ?? {};
    const settings = argumentVariables.flatMap((name) => splitShellWords(variables[name] ?? ''));
    const options = transfer === undefined ? [] : [...transfer.inputs, ...transfer.outputs];
    const typed = this.#listTexts([...options, ...words, ...splitShellWords(shellText)]);
    const varies = (text: string): boolean =>
      text.includes('{') || findPlaceholders(text, { values }, 'word').length > 0;
    const others = this.#listTexts([...Object.values(params).map(toText), ...settings, ...interpreterFlags]);
    this.fixed = [...selectKnown(typed).filter((text) => !varies(text)), ...others];
    // A pattern such as `{}/*.txt` needs the folder of its item.
    this.#templates = typed.flatMap((text, at) =>
      varies(text) ? { text: text.replace(/(?<![^/])[^/*?]*[*?].*/s, ''), isMoved: at >= countUnmoved(typed) } : [],
    );
    this.leadsOutside = runsItems(shellText, values) || this.#templates.some(({ text }) => mayLeave(text));
  }

  /** Returns the words that an item adds to the command. `number` counts from 1. */
  fill(item: unknown, number: number): Words[] {
    const rules = this.job.code.command?.values;
    const { count, fields: mayHaveFields } = rules ?? { count: 1, fields: 'possible' };
    const values = count === 0 ? [] : (count !== 1 && Array.isArray(item) ? item : [item]).map(toText);
    if (runsItems(this.job.shellText ?? '', rules))
      return [{ fixed: selectKnown(this.#listTexts(splitShellWords(values.join(' ')))) }];
    const members = mayHaveFields && typeof item === 'object' && !Array.isArray(item) ? Object.entries(item ?? {}) : [];
    const fields = new Map(members.map(([name, value]) => [name, toText(value ?? '')]));
    return this.#templates.map(({ text, isMoved }) => {
      const found = findPlaceholders(text, { values: rules, fields: [...fields.keys()] }, 'word');
      const all = { values, fields, run: { '#': `${number}`, '%': '1' } };
      const rounds = rules?.repeats ? values.map((_, at) => [at]) : [[...values.keys()]];
      const words = found.length === 0 ? [] : rounds.flatMap((positions) => fillWord(text, found, all, positions));
      const kind = text.slice(0, found[0]?.index).includes('/') ? 'completed' : 'varying';
      return { [kind]: isMoved ? selectKnown(words, 0) : words };
    });
  }

  #listTexts(words: readonly string[]): string[] {
    return [...new Set(words.flatMap((word) => listPathTexts(word, this.job.variables)))];
  }
}

/** A name such as `...txt` could lead a word to its own folder, or out of it. Such a word is omitted. */
function fillWord(text: string, found: FoundPlaceholder[], item: ItemValues, positions: number[]): string[] {
  let filled = '';
  let end = 0;
  for (const one of found) {
    const values = (meansAllValues(one) ? positions : [0]).map((at) => findValue(one, item, at) ?? '');
    if (values.some((value) => value === '' || (one.name.endsWith('.') && /(^|\/)\.{0,2}$/.test(value)))) return [];
    filled += text.slice(end, one.index) + values.join('\0');
    end = one.index + one.text.length;
  }
  // `{//}` alone is the folder of an item, which has other files too.
  if (found.at(-1)!.name.endsWith('//') && /^[./]*$/.test(text.slice(end))) return [];
  const words = (filled + text.slice(end)).split('\0');
  const folderChars = text.slice(0, found[0]!.index).lastIndexOf('/') + 1;
  return folderChars > 0 && /^[./]*$|(^|\/)\.\.(\/|$)/.test(words[0]!.slice(folderChars)) ? [] : words;
}
