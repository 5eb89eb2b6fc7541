import 'reflect-metadata';
import { METHOD_METADATA, PATH_METADATA } from '@nestjs/common/constants.js';
import { RequestMethod } from '@nestjs/common';
import { compileErrors, validate } from '@readme/openapi-parser';
import { z } from 'zod';
import {
  ClusterController,
  EventsController,
  FilesController,
  LiveController,
  LocksController,
  MembersController,
  NodesController,
  ObjectsController,
  OutputController,
  PageController,
  SessionController,
  openApiDocument,
  queries,
} from '@das/api';
import { CodeController } from './code.controller.js';
import { JobsController } from './jobs.controller.js';
import { ScriptsController } from './scripts.controller.js';

interface Document {
  readonly paths: Record<
    string,
    Record<string, { responses: Record<string, unknown>; parameters: { name: string; required: boolean }[] }>
  >;
  readonly components: { readonly schemas: Record<string, object> };
}
const document = openApiDocument() as Document;

/** Returns the routes of a controller, such as `get /v1/jobs/{id}`. */
function listRoutes(controller: { prototype: object }): string[] {
  const base = Reflect.getMetadata(PATH_METADATA, controller) as string;
  return Object.getOwnPropertyNames(controller.prototype).flatMap((name) => {
    const handler: unknown = Reflect.get(controller.prototype, name);
    if (typeof handler !== 'function' || !Reflect.hasMetadata(METHOD_METADATA, handler)) return [];
    const method = RequestMethod[Reflect.getMetadata(METHOD_METADATA, handler) as RequestMethod];
    const path = [base, Reflect.getMetadata(PATH_METADATA, handler) as string].filter((part) => part !== '/').join('/');
    return [`${method.toLowerCase()} /${path.replace(/^\//, '').replace(/[:*](\w+)/g, '{$1}')}`];
  });
}

describe('the OpenAPI document', () => {
  it('is valid', async () => {
    const result = await validate(JSON.parse(JSON.stringify(document)));
    expect(result.valid || compileErrors(result)).toBe(true);
  });

  it('has a route with all parameters of each query that the API parses', () => {
    const operations = Object.values(document.paths).flatMap((methods) => Object.values(methods));
    const listed = operations.map(({ parameters }) => parameters.map(({ name }) => name));
    const isListed = (names: string[]): boolean => listed.some((all) => names.every((name) => all.includes(name)));
    const parsed = Object.values<unknown>(queries).flatMap((one) =>
      one instanceof z.ZodObject ? [Object.keys(one.shape)] : [],
    );
    expect(parsed.filter((names) => !isListed(names))).toEqual([]);
  });

  it('lists exactly the routes of the API', () => {
    const listed = Object.entries(document.paths).flatMap(([path, methods]) =>
      Object.keys(methods).map((method) => `${method} ${path}`),
    );
    expect(listed.sort()).toEqual(
      [
        JobsController,
        CodeController,
        EventsController,
        ClusterController,
        FilesController,
        OutputController,
        MembersController,
        NodesController,
        LocksController,
        ObjectsController,
        PageController,
        SessionController,
        LiveController,
        ScriptsController,
      ]
        .flatMap(listRoutes)
        .sort(),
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
