import { trimTrailingSlashes } from '@das/kernel';
import { type PlaceholderMeaning, runPlaceholders } from './placeholders.js';

/** The values of an item. A byte that is not UTF-8 is a lone surrogate. */
export interface ItemValues {
  readonly values: readonly string[];
  readonly fields?: ReadonlyMap<string, string> | undefined;
  /** The values of the placeholders that describe the run, such as `#`. */
  readonly run: Readonly<Record<string, string>>;
}

/** Returns whether a placeholder stands for each value of the item. */
export const meansAllValues = ({ name, field, position }: PlaceholderMeaning): boolean =>
  (field ?? position) === undefined && !runPlaceholders.includes(name);

/** Returns the text of a placeholder. If it means all values, `at` chooses one of them. */
export function findValue(
  { name, field, position }: PlaceholderMeaning,
  item: ItemValues,
  at: number,
): string | undefined {
  if (Object.hasOwn(item.run, name)) return item.run[name];
  const index = position === undefined ? at : position - Number(position > 0);
  const value = field === undefined ? item.values.at(index) : item.fields?.get(field);
  return value === undefined ? undefined : modify(value, name.slice(field?.length));
}

function modify(text: string, modifier: string): string {
  const dropName = (path: string): string => path.slice(0, path.lastIndexOf('/') + 1);
  if (modifier === '//')
    return trimTrailingSlashes(dropName(trimTrailingSlashes(text))) || (text.startsWith('/') ? '/' : '.');
  const name = modifier.startsWith('/') ? text.slice(text.lastIndexOf('/') + 1) : text;
  return modifier.endsWith('.') ? name.replace(/\.[^/.]*$/, '') : name;
}
