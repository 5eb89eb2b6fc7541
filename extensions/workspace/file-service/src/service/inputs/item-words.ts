import { resolve } from 'node:path';
import type { Variables } from '@das/contracts';
import { formatShellWords } from '@das/kernel';
import { type WorkspaceManifest, listNamedVariables, toFunctionName } from '@das/local-workspaces';
import { escapePattern } from './expansions.js';
import { type PathWord, listPatternWords, listShellWords, toPathWord } from './shell-words.js';

/** Fills the placeholders of the job's command. An item is its JSON text, and its number counts from 1. */
export interface CommandRenderer {
  listValues(json: string): readonly string[];
  /** Returns false if the command reads the item from standard input. */
  hasPlaceholder(json: string): boolean;
  /** Returns text for bash. */
  formatCommand(json: string, number: number, slot?: number): string;
  /** Returns one text for each value if a placeholder means all values, and else one. */
  fillPaths(text: string, json: string, number: number): string[];
}

/** A path that a transfer folder gets if it exists. */
export interface InputWord extends PathWord {
  /** An option names the path, so no item uses this text. */
  readonly isOption?: boolean;
  /** The changes of its existing files return. */
  readonly mayChange?: boolean;
}

/** Marks the places of `{%}`, whose value only the worker knows. */
const anySlot = Number.MAX_SAFE_INTEGER;

/** The paths that a job names for all its items, and for each one. All methods throw if a pattern is too large. */
export class ItemWords {
  readonly fixed: readonly InputWord[];
  /** The words of the command before its placeholders are filled. */
  readonly typed: readonly InputWord[];
  readonly #typedTexts: ReadonlySet<string>;

  /** A node learns the expanded words, so `variables` must be those that it may get. */
  constructor(
    private readonly manifest: WorkspaceManifest,
    private readonly variables: Variables,
  ) {
    const { shellText, code, codeFolder, grants, params } = manifest;
    const typed = listShellWords(shellText ?? `: ${formatShellWords(code.command?.words ?? [])}`, variables);
    const functions = [...listNamedVariables(manifest)].filter((name) => toFunctionName(name) && variables[name]);
    const program = codeFolder === undefined ? [] : [resolve(codeFolder, code.filename)];
    const options = [...program, ...grants.include].map((path) => toPathWord(path.replace(/:rw$/, '')));
    this.typed = typed;
    this.#typedTexts = new Set(typed.map(({ text }) => text));
    this.fixed = [
      ...options.map((word) => ({ ...word, isOption: true })),
      ...functions.flatMap((name) => listShellWords(`f ${variables[name]}`, variables)),
      ...Object.values(params).flatMap((value) => (typeof value === 'string' && value ? toPathWord(value) : [])),
    ];
  }

  /** Returns the words of one item, also those that it shares with others. */
  list(renderer: CommandRenderer, json: string, number: number): InputWord[] {
    const { inputs = [], outputs = [] } = this.manifest.transfer ?? {};
    const command = renderer.formatCommand(json, number, anySlot).replaceAll(`${anySlot}`, '${PARALLEL_JOBSLOT}');
    const words = listShellWords(command, this.variables);
    const piped = renderer.hasPlaceholder(json) ? [] : renderer.listValues(json).filter(Boolean);
    const fillOption = (template: string, mayChange: boolean): InputWord[] =>
      listOptionWords(template, (text) => renderer.fillPaths(text, json, number)).map((word) => ({
        ...word,
        isOption: true,
        mayChange,
      }));
    return [
      ...this.#listVariablePaths(command),
      ...words.map((word) => ({ ...word, mayChange: !this.#typedTexts.has(word.text) })),
      ...piped.map((value) => ({ ...toPathWord(value), mayChange: true })),
      ...inputs.flatMap((template) => fillOption(template, false)),
      ...outputs.flatMap((template) => fillOption(template, true)),
    ];
  }

  /** A variable that the command names arrives unchanged, also if only a second shell expands it: `bash -e -c 'rm $OUT/x'`. */
  #listVariablePaths(shellText: string): PathWord[] {
    const { variables, manifest } = this;
    const names = [...listNamedVariables({ shellText, code: manifest.code, variables })];
    const values = names.filter((name) => Object.hasOwn(variables, name)).map((name) => variables[name]!);
    return values.filter((value) => value.startsWith('/')).map((value) => toPathWord(value));
  }
}

/** Returns the paths that a transfer option names for one item. Only the wildcards of the template count, and not those of a value. */
function listOptionWords(template: string, fill: (text: string) => string[]): PathWord[] {
  const pieces = template.split(/([*?]|\[[^[\]]+\])/);
  const choices = pieces.map((piece, at) => (at % 2 ? [piece] : fill(piece).map(escapePattern)));
  return fill(template).flatMap((text, at) => {
    if (text === '') return [];
    const pattern = choices.map((texts) => texts[at] ?? texts[0]).join('');
    return [toPathWord(text), ...(pieces.length > 1 ? listPatternWords(pattern, text) : [])];
  });
}
