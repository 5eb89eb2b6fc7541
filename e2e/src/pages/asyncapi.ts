// Reads the AsyncAPI document as a foreign program would, without the contracts.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type { Msg } from '@nats-io/transport-node';
import { repository } from '../support/harness.js';

interface Document {
  readonly operations: Record<
    string,
    { action: string; 'x-das-required': boolean; bindings?: { nats: { queue: string } } }
  >;
  readonly channels: Record<string, { address: string | null; title: string; description: string }>;
  readonly components: {
    messages: Record<string, { headers?: { $ref: string } }>;
    schemas: Record<string, { properties: object }>;
  };
}

export const document = JSON.parse(readFileSync(join(repository, 'docs/reference/asyncapi.json'), 'utf8')) as Document;

// The version of Ajv at the root of the workspace lacks Unicode patterns, so this is the one of the parser.
const requireAsParser = createRequire(createRequire(join(repository, 'package.json')).resolve('@asyncapi/parser'));
const Ajv = requireAsParser('ajv') as new (options: object) => {
  addSchema(schema: object, name: string): void;
  validate(name: string, value: unknown): boolean;
  errorsText(): string;
};
const ajv = new Ajv({ strict: false, validateFormats: false });
ajv.addSchema({ components: document.components }, 'das');

const patterns = Object.entries(document.channels).flatMap(([id, { address }]) =>
  address === null
    ? []
    : { id, pattern: new RegExp(`^${address.replaceAll('.', '\\.').replaceAll(/\{\w+\}/g, '[^.]+')}$`) },
);

/** Returns the ID of the message that belongs to a subject. */
export const findMessage = (subject: string): string | undefined =>
  patterns.find(({ pattern }) => pattern.test(subject))?.id.replace(/\.at-node$/, '');

/** Returns the ways in which a message on the bus differs from the message `id` of the document. */
export function listDifferences(id: string, { data, headers }: Msg): string[] {
  const given = Object.fromEntries([...(headers ?? [])].map(([name, [value]]) => [name, value]));
  const json = Buffer.from(data.subarray(0, Number(given['das-body'] ?? data.length))).toString();
  const check = (part: string, value: unknown): string[] =>
    ajv.validate(`das#/components/messages/${id}/${part}`, value) ? [] : [`${part}: ${ajv.errorsText()}`];
  const { messages, schemas } = document.components;
  const known = schemas[messages[id]?.headers?.$ref.split('/').at(-1) ?? '']?.properties;
  const hasUndescribedBytes =
    json.length > 0 &&
    Number(given['das-body']) < data.length &&
    !/\braw\b/.test(document.channels[id.replace(/\.reply$/, '')]!.description);
  return [
    ...check('payload', JSON.parse(json || '{}')),
    ...(known === undefined ? [] : check('headers', given)),
    ...Object.keys(given).flatMap((name) => (name in (known ?? {}) ? [] : `unknown header ${name}`)),
    ...(hasUndescribedBytes ? ['raw bytes that the description omits'] : []),
  ].map((difference) => `${id}: ${difference}`);
}
