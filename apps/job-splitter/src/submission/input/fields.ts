/* A command names fields of its items as `{NAME}`. The first items show which fields exist, before the job is created. */
import { Fault, type FieldUse, findField } from '@das/contracts';
import { listMembers } from '@das/input';
import type { Block } from './block-builder.js';
import type { InputBlocks } from './uploads.js';

/** Maximum number of fields that an error lists. */
const shownMax = 40;
/** Matches texts in braces that are probably no misspelled names: `{n}`, `{a,b}`, `{1..3}`, JSON and programs. */
const isCode = /^n$|\.\.|[,:;$"=]/;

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

/**
 * Returns the fields that a command uses, and notes about them. `known` is undefined if the job has no items.
 * @throws Fault REQUEST_INVALID if the command requires a field that the items do not have.
 */
export function resolveFields(
  uses: readonly FieldUse[],
  known: readonly string[] | undefined,
): { fields: string[] | undefined; notes: string[] } {
  if (known === undefined) return { fields: undefined, notes: [] };
  const found = uses.map((use) => ({ ...use, field: findField(use.name, use.modifier, known) }));
  const unknown = found.find(({ field, kind }) => kind === 'required' && field === undefined);
  if (unknown !== undefined) throw createUnknownFieldFault(unknown.name, known);
  const select = (isQuoted: boolean): string[] =>
    known.filter((name) => found.some(({ field, kind }) => name === field && (kind === 'quoted') === isQuoted));
  const fields = select(false);
  const notes = select(true).map(
    (name) =>
      `{${name}} is not replaced in single quotes, in a quoted here-document or after $. ` +
      `If you want the field, write {${name}} outside of the quotes, as in sh -c 'echo "$1"' sh {${name}}`,
  );
  const left = found.find(({ name, field, kind }) => kind === 'possible' && field === undefined && !isCode.test(name));
  if (left !== undefined)
    notes.push(`{${left.name}} stays in the command as text, because it is no known field of the items`);
  if (fields.includes('n')) notes.push('{n} is the field n of the item; the number of the item is in $DAS_ITEM_NUMBER');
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
    hint: 'if the braces are meant for the program, write the command as shell text and put them in single quotes',
  });
}
