import { tryOr } from '@das/kernel';
import { parseExactJson } from '../exact-json.js';
import type { Draft } from './draft.js';

/** How a script describes a parameter (JSON Schema). */
export interface Property {
  readonly type?: string;
  readonly enum?: readonly (string | number | boolean)[];
  readonly default?: unknown;
  readonly title?: string;
  readonly description?: string;
  readonly minimum?: number;
  readonly maximum?: number;
}

/** The JSON Schema of all parameters. It is undefined if the script does not describe them. */
export type ParamsSchema = Readonly<Record<string, unknown>> | undefined;

export const listProperties = (schema: ParamsSchema): [string, Property][] =>
  Object.entries((schema?.['properties'] ?? {}) as Readonly<Record<string, Property>>);

export const listChoices = (property: Property): Property['enum'] =>
  property.enum ?? (property.type === 'boolean' ? [true, false] : undefined);

export const isNumeric = ({ type }: Property): boolean => type === 'number' || type === 'integer';

export const toText = (value: unknown): string =>
  value === undefined ? '' : typeof value === 'string' ? value : JSON.stringify(value);

/**
 * Converts the text of a field to a value. For every type except `string`, the text must be JSON. If it is not valid JSON, for example
 * because the user is still typing, returns the text unchanged.
 */
export function parseParam(text: string, type = 'string'): unknown {
  if (text === '') return undefined;
  if (type === 'string') return text;
  return tryOr(() => parseExactJson(text), text);
}

function fitsField(value: unknown, property: Property): boolean {
  const text = toText(value);
  const isChoice = listChoices(property)?.some((choice) => String(choice) === text);
  return isChoice ?? !(isNumeric(property) && Number.isNaN(Number(text)));
}

/**
 * Returns the parameters that the form shows, and therefore sends. A draft also has the values of earlier versions of its script. A script
 * that does not describe its parameters gets only those of the job from which it was cloned.
 */
export function selectParams({ params, original }: Draft, schema: ParamsSchema): Draft['params'] {
  const properties = new Map(listProperties(schema));
  const isShown = ([name, value]: [string, unknown]): boolean => {
    if (schema === undefined) return Object.hasOwn(original?.params ?? {}, name);
    const property = properties.get(name);
    return property !== undefined && fitsField(value, property);
  };
  return Object.fromEntries(Object.entries(params).filter(isShown));
}
