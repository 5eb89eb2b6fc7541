/* A command names fields of its items as `{NAME}`. The first items show which fields exist, before the job is created. */
import { type CommandSpec, Fault } from '@das/contracts';
import { type FieldUse, findField, findPlaceholders } from '@das/contracts/parallel';
import { listMembers } from '@das/input';
import { isSimilar } from '@das/kernel';
import type { Block, InputBlocks } from '../block-builder.js';

/** Maximum number of fields that an error lists. */
const shownMax = 40;
/** Matches texts in braces that are probably no misspelled names: `{a,b}`, `{1..3}`, JSON and programs. */
const isCode = /\.\.|[,:;$"=]/;

/** Shorter texts, as in `x{2}`, are similar to too many names. */
const misspelledCharsMin = 4;
/** Maximum number of names that are checked for misspellings, because each is compared with every field. */
const comparedMax = 20;

/** Returns the names in braces that can be fields. By the rules of GNU parallel, an unknown name stays in the command. */
export function selectFieldUses(
  uses: readonly FieldUse[],
  { values }: Pick<CommandSpec, 'values'> = {},
): readonly FieldUse[] {
  if (values === undefined) return uses;
  if (values.fields === undefined) return [];
  const named = uses.filter(({ name }) => findPlaceholders(`{${name}}`, { values }, 'word').length === 0);
  if (values.fields === 'required') return named;
  return named.map((use) => (use.kind === 'required' ? { ...use, kind: 'possible' } : use));
}

/** Reads the first block of an input. Returns its items as NDJSON, and all blocks including the first one. */
export async function peekItems(
  input: InputBlocks,
): Promise<{ first: Uint8Array; blocks: AsyncIterable<readonly Block[]> }> {
  const rest = (async function* () {
    yield* input;
  })();
  let next = await rest.next();
  while (next.done !== true && next.value.length === 0) next = await rest.next();
  const taken = next.done === true ? [] : next.value;
  async function* replay(): AsyncGenerator<readonly Block[], void> {
    try {
      yield taken;
      yield* rest;
    } finally {
      await rest.return();
    }
  }
  return { first: taken[0]?.bytes ?? new Uint8Array(), blocks: replay() };
}

/** Returns the names of the fields that occur in items, or undefined if there are no items. `lines` is valid NDJSON. */
export function listFields(lines: Uint8Array): string[] | undefined {
  const items = Buffer.from(lines).toString().split('\n').slice(0, -1);
  return items.length === 0 ? undefined : [...new Set(items.flatMap((item) => [...(listMembers(item)?.keys() ?? [])]))];
}

const listComparable = (uses: readonly FieldUse[]): FieldUse[] =>
  uses.filter(({ name }) => name.length >= misspelledCharsMin).slice(0, comparedMax);

/** Returns whether a name is probably meant as a field like this one: it is misspelled, or it is another year. */
function isNearMiss(name: string, field: string): boolean {
  if (Math.abs(name.length - field.length) > 1) return false;
  if (isCode.test(name) && !isCode.test(field)) return false;
  return isSimilar(name, field) || [name, field].every((text) => /^(19|20)\d\d$/.test(text));
}

/** Returns a test of whether a command names a field. A near miss counts, so that {@link resolveFields} gets the fields and refuses it. */
export function createFieldTest(uses: readonly FieldUse[] = []): ((field: string) => boolean) | undefined {
  const replaced = uses.filter(({ kind }) => kind === 'required' || kind === 'possible');
  if (replaced.length === 0) return undefined;
  const names = new Set(replaced.flatMap(({ name, modifier }) => [name, name + modifier]));
  const comparable = listComparable(replaced);
  return (field) => names.has(field) || comparable.some(({ name }) => isNearMiss(name, field));
}

/**
 * Returns the fields that a command uses, and notes about them. `known` is undefined if the job has no items.
 * @throws Fault REQUEST_INVALID if the command requires a field that the items do not have, or misspells one.
 */
export function resolveFields(
  uses: readonly FieldUse[],
  known: readonly string[] | undefined,
): { fields: string[] | undefined; notes: string[] } {
  if (known === undefined) return { fields: undefined, notes: [] };
  const found = uses.map((use) => ({ ...use, field: findField(use.name, use.modifier, known) }));
  const texts = found.filter(({ field, kind }) => kind === 'possible' && field === undefined);
  const unknown =
    found.find(({ field, kind }) => kind === 'required' && field === undefined) ??
    listComparable(texts).find(({ name }) => known.some((field) => isNearMiss(name, field)));
  if (unknown !== undefined) throw createUnknownFieldFault(unknown.name, known);
  const select = (isQuoted: boolean): string[] =>
    known.filter((name) => found.some(({ field, kind }) => name === field && (kind === 'quoted') === isQuoted));
  const fields = select(false);
  const notes = select(true).map(
    (name) =>
      `{${name}} is not replaced in single quotes, in a quoted here-document or after $. ` +
      `If you want the field, write {${name}} outside of the quotes, as in sh -c 'echo "$1"' sh {${name}}`,
  );
  const left = texts.find(({ name }) => !isCode.test(name));
  if (left !== undefined)
    notes.push(`{${left.name}} stays in the command as text, because it is no known field of the items`);
  return { fields: fields.length === 0 ? undefined : fields, notes };
}

function createUnknownFieldFault(name: string, known: readonly string[]): Fault {
  const shown = known.slice(0, shownMax).map((field) => `{${field.slice(0, 100)}}`);
  const more = known.length > shownMax ? `, and ${known.length - shownMax} more` : '';
  return new Fault('REQUEST_INVALID', `the command uses {${name}}, but the items have no field ${name}`, {
    field: 'command',
    expected:
      known.length === 0
        ? '{} for the whole item, or items with fields: a table (--format csv), JSON objects or --grid'
        : `one of the fields ${shown.join(', ')}${more}`,
    hint:
      name === 'n'
        ? 'for the number of the item, from 1, write {#}'
        : 'if the braces are meant for the program, write the command as shell text and put them in single quotes',
  });
}
