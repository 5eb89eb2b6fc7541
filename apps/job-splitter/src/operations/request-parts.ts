import { type ApiOperation, type HttpRoute, type ParsedRoute, parseRoute } from '@das/contracts';
import { z } from 'zod';

/** Where REST expects the fields of an operation's request. */
export interface RequestParts extends ParsedRoute {
  /** The fields in the path. */
  readonly inPath: z.ZodObject;
  /** All other fields. */
  readonly others: z.ZodType;
  readonly place: 'query' | 'body';
}

/** Splits the schema of a request into the path and the rest. */
export function splitRequest(http: HttpRoute, { request, upload, inQuery }: ApiOperation): RequestParts {
  const route = parseRoute(http);
  if (!(request instanceof z.ZodObject)) return { ...route, inPath: z.object({}), others: request, place: 'body' };
  const mask: object = Object.fromEntries(route.parameters.map(({ field }) => [field, true]));
  // `omit` drops the metadata of a schema, such as its example.
  const others = route.parameters.length === 0 ? request : request.omit(mask);
  const isInBody = route.hasBody && !inQuery && upload === undefined && Object.keys(others.shape).length > 0;
  return { ...route, inPath: request.pick(mask), others, place: isInBody ? 'body' : 'query' };
}

/** For example, `?follow`, `?follow=1` and `?follow=true` mean true. */
const flags = new Map<unknown, boolean>([
  ['', true],
  ['1', true],
  ['true', true],
  ['0', false],
  ['false', false],
]);

/** Returns the parameters of a query in the form in which a route names its selector: `view=row`, `follow=1`. */
export const listSelectors = (query: object): string[] =>
  Object.entries(query).map(([name, text]) => `${name}=${flags.get(text) === true ? '1' : String(text)}`);

/** Converts the texts of a path or a query to the numbers and booleans that the schema expects. The schema rejects all other texts. */
export function convertTexts(schema: z.ZodType, texts: object): object {
  const shape: z.ZodRawShape = schema instanceof z.ZodObject ? schema.shape : {};
  return Object.fromEntries(Object.entries(texts).map(([name, text]) => [name, convertText(shape[name], text)]));
}

function convertText(schema: unknown, text: unknown): unknown {
  if (schema instanceof z.ZodOptional || schema instanceof z.ZodDefault) return convertText(schema.unwrap(), text);
  if (schema instanceof z.ZodBoolean) return flags.get(text) ?? text;
  const isNumber = schema instanceof z.ZodNumber || (schema instanceof z.ZodLiteral && schema.values.has(Number(text)));
  // `Number` alone would also accept an empty text and `0x10`.
  return isNumber && /^-?\d+(\.\d+)?$/.test(String(text)) ? Number(text) : text;
}
