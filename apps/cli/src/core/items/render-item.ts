/* Shows the items of a command to the person. Import this module only when it is needed, because it loads a parser of shell text. */
import type { FileItem } from '@das/contracts';
import type { PlaceholderRules } from '@das/contracts/parallel';
import { listMembers } from '@das/input';
import { type RenderedCommand, type RenderedItem, createRenderer, fillPaths, fillText } from '@das/workers/command';

/** The command of a job, as its submission has it: `text` is `code.text`, and the rest comes from `command`. */
export interface ItemCommand extends Omit<RenderedCommand, 'fields'> {
  /** True if each item is a file. */
  readonly inputFiles?: boolean | undefined;
}

/** Each function gets the JSON text of an item as the cluster stores it. A byte that is not UTF-8 is a lone surrogate; see `encodeExactly`. */
export interface ItemRenderer {
  /** Returns the values of the item, which are `{1}`, `{2}` and so on. `values.names` of the command has their names. */
  listValues(json: string): readonly string[];
  /** Returns false if the command reads the item from standard input. */
  hasPlaceholder(json: string): boolean;
  /** Returns the command as text for bash. `number` counts from 1, and `slot` is the value of `{%}`. */
  formatCommand(json: string, number: number, slot?: number): string;
  /** Replaces the placeholders of another text, such as a tag, without quotes. */
  fillText(text: string, json: string, number: number, slot?: number): string;
  /** Returns the paths that an option such as `--return` names: one for each value if a placeholder means all values, and else one. */
  fillPaths(text: string, json: string, number: number): string[];
}

export function createItemRenderer(command: ItemCommand): ItemRenderer {
  const { values = { count: 1, fields: 'possible' as const }, inputFiles } = command;
  const toItem = (json: string, number = 1, slot = 1): RenderedItem => ({
    values: listValues(json, command),
    fields: values.fields !== undefined && inputFiles !== true ? listFields(json) : undefined,
    run: { '#': String(number), '%': String(slot) },
    isFile: inputFiles,
  });
  const toRules = ({ fields }: RenderedItem): PlaceholderRules => ({
    values: command.values,
    fields: [...(fields?.keys() ?? [])],
  });
  // `--tag` and `--transfer` mean the item, even if `-I` has given it another text.
  const toTextRules = (text: string, item: RenderedItem): PlaceholderRules =>
    text === '{}' ? {} : { ...toRules(item), values };
  let renderer: ReturnType<typeof createRenderer> | undefined;
  // As in the cluster, the first item shows which names are fields.
  const getRenderer = (item: RenderedItem) => (renderer ??= createRenderer({ ...command, ...toRules(item) }));
  return {
    listValues: (json) => listValues(json, command),
    hasPlaceholder: (json) => getRenderer(toItem(json)).hasPlaceholder,
    formatCommand(json, number, slot) {
      const item = toItem(json, number, slot);
      return getRenderer(item).render(item);
    },
    fillText(text, json, number, slot) {
      const item = toItem(json, number, slot);
      return fillText(text, toTextRules(text, item), item);
    },
    fillPaths(text, json, number) {
      const item = toItem(json, number);
      return fillPaths(text, toTextRules(text, item), item);
    },
  };
}

function listValues(json: string, { values = { count: 1 }, inputFiles }: ItemCommand): readonly string[] {
  if (values.count === 0) return [];
  if (inputFiles === true) {
    const { path, name } = JSON.parse(json) as FileItem;
    return [path ?? name];
  }
  const isArray = values.count !== 1 && json.startsWith('[');
  return isArray ? (JSON.parse(json) as unknown[]).map((value) => toText(JSON.stringify(value))) : [toText(json)];
}

const toText = (json: string): string => (json.startsWith('"') ? (JSON.parse(json) as string) : json);

/** Null is an empty text, like the cell of a table that it stands for. */
const listFields = (json: string): Map<string, string> =>
  new Map([...(listMembers(json) ?? [])].map(([name, value]) => [name, value === 'null' ? '' : toText(value)]));
