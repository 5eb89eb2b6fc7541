import 'reflect-metadata';
import { METHOD_METADATA, PATH_METADATA } from '@nestjs/common/constants.js';
import { RequestMethod } from '@nestjs/common';
import { compileErrors, validate } from '@readme/openapi-parser';
import type { z } from 'zod';
import { type ApiOperation, api } from '@das/contracts';
import { OPERATION } from '../operations/serves.js';
import { openApiDocument } from '../operations/openapi.js';
import { JobSplitterModule } from '../job-splitter.module.js';

interface Document {
  readonly paths: Record<
    string,
    Record<string, { responses: Record<string, unknown>; parameters: { name: string; required: boolean }[] }>
  >;
  readonly components: { readonly schemas: Record<string, object> };
}
const document = openApiDocument() as Document;

/** Returns the methods of the controllers of a module and of the modules that it imports. */
function listMethods(module: object): object[] {
  const list = (key: string) => (Reflect.getMetadata(key, module) ?? []) as { prototype: object }[];
  const own = list('controllers').flatMap(({ prototype }) =>
    Object.getOwnPropertyNames(prototype).map((name) => Reflect.get(prototype, name) as object),
  );
  return [...new Set([...own, ...list('imports').flatMap(listMethods)])];
}
const handlers = listMethods(JobSplitterModule);
/** The extension serves these operations, and has its own tests of them. */
const ofExtension: ApiOperation[] = [api.pollFileStreams, api.findAttemptNodes];

/** Returns the route of a method, such as `get /v1/jobs/{id}`. Omits the route for unknown requests. */
function listRoutes(handler: object): string[] {
  const method = Reflect.getMetadata(METHOD_METADATA, handler) as RequestMethod | undefined;
  if (method === undefined || method === RequestMethod.ALL) return [];
  const path = Reflect.getMetadata(PATH_METADATA, handler) as string;
  return [`${RequestMethod[method].toLowerCase()} ${path.replace(/[:*](\w+)/g, '{$1}')}`];
}

describe('the table of operations', () => {
  it.each(Object.entries<ApiOperation>(api))('has one handler for %s', (_, operation) => {
    expect(handlers.filter((method) => Reflect.getMetadata(OPERATION, method) === operation)).toHaveLength(
      ofExtension.includes(operation) ? 0 : 1,
    );
  });
});

describe('the OpenAPI document', () => {
  it('marks no field as read-only, because clients would not send it', () => {
    expect(JSON.stringify(document).match(/"readOnly"/g)).toBeNull();
  });

  it('is valid', async () => {
    const result = await validate(JSON.parse(JSON.stringify(document)));
    expect(result.valid || compileErrors(result)).toBe(true);
  });

  it('has a route with all parameters of each query that the API parses', () => {
    const operations = Object.values(document.paths).flatMap((methods) => Object.values(methods));
    const listed = operations.map(({ parameters }) => parameters.map(({ name }) => name));
    const isListed = (names: string[]): boolean => listed.some((all) => names.every((name) => all.includes(name)));
    const parsed = Object.values<ApiOperation>(api).flatMap(({ http, request }) =>
      http?.startsWith('GET') ? [Object.keys((request as z.ZodObject).shape).filter((name) => name !== 'job')] : [],
    );
    expect(parsed.filter((names) => !isListed(names))).toEqual([]);
  });

  it('lists exactly the routes of the API', () => {
    const listed = Object.entries(document.paths).flatMap(([path, methods]) =>
      Object.keys(methods).map((method) => `${method} ${path}`),
    );
    expect(listed.sort()).toEqual(
      [...new Set([...handlers.flatMap(listRoutes), ...ofExtension.map(({ http }) => http!.toLowerCase())])].sort(),
    );
  });

  it('describes the problem response and the parameters of every route', () => {
    for (const methods of Object.values(document.paths)) {
      for (const { responses } of Object.values(methods)) expect(responses).toHaveProperty('default');
    }
    expect(document.paths['/v1/jobs']?.post?.parameters.map(({ name }) => name)).toEqual([
      'wait',
      'results',
      'traceparent',
      'Das-Workspace-Key',
      'Idempotency-Key',
    ]);
    expect(document.paths['/v1/jobs/{id}/parts']?.get?.parameters).toMatchObject([
      { name: 'id', required: true },
      { name: 'limit', required: false },
      { name: 'after', required: false },
    ]);
  });

  it('refers only to schemas that it contains and that come from the contracts', () => {
    const text = JSON.stringify(document);
    const named = [...text.matchAll(/#\/components\/schemas\/(\w+)/g)].map(([, name]) => name);
    expect(named.filter((name) => !Object.hasOwn(document.components.schemas, name ?? ''))).toEqual([]);
    expect(document.components.schemas.Submission).toMatchObject({ properties: { retries: { minimum: 0 } } });
    expect(text).not.toContain('"$schema"');
  });
});
