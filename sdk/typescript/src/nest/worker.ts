/* The part of a pool's script that starts a Nest module in a worker. It imports only the types of Nest. */
import { createRequire } from 'node:module';
import { tryOr } from '@das/kernel';
import type { INestApplicationContext, LoggerService, Type } from '@nestjs/common';
import type { Guards } from '../pool/guards/guard-worker.js';
import { type ConfigPackage, guardConfigService } from '../pool/guards/variables.js';
import type { Exports, Target } from '../pool/targets.js';
import { type Background, guardBackground } from './background.js';
import { type NestPackages, ProviderHost } from './provider-host.js';

/** In a worker, this global property has the name of the module that it runs. */
export const workerModuleKey = Symbol.for('das-node.pool.nest-module');

/** The module that a worker starts, and what the application that calls it runs in the background. */
interface NestModule {
  readonly name: string;
  readonly background: Background;
}

/** With more levels, each worker would repeat the messages about its start in the log of the application. */
const startLevels = ['fatal', 'warn'] as const;

/**
 * Creates the one application context of this worker, and closes it when the worker stops.
 * @throws TypeError if the file does not export the module; the errors of the module.
 */
export async function loadProviders(
  das: { importModule(path: string): Promise<Exports> },
  file: string,
  { name: moduleName, background }: NestModule,
  { checkVariable, differences }: Guards,
): Promise<Target> {
  Reflect.set(globalThis, workerModuleKey, moduleName);
  const importPackage = (name: string): Promise<unknown> => das.importModule(createRequire(file).resolve(name));
  // Nest loads the library that decorators need, so it comes before the user's module.
  const nest = {
    common: await importPackage('@nestjs/common'),
    core: await importPackage('@nestjs/core'),
  } as NestPackages;
  if (checkVariable !== undefined && tryOr(() => createRequire(file).resolve('@nestjs/config'), '') !== '')
    guardConfigService((await importPackage('@nestjs/config')) as ConfigPackage, checkVariable);
  const module = findModule(await das.importModule(file), moduleName, file);
  const root = guardBackground(module, nest.core.ModulesContainer, background, (text) => differences.create(text));
  const context = await nest.core.NestFactory.createApplicationContext(root, {
    abortOnError: false,
    logger: [...startLevels],
    bufferLogs: true,
  });
  const host = new ProviderHost(nest, context);
  // oxlint-disable-next-line no-misused-promises -- The worker waits for the promise.
  process.once('beforeExit', () => host.close());
  useLogger(context, await host.findLogger());
  return host;
}

/** The module's logger exists only after the start, so the messages of the start have waited in Nest's buffer. */
function useLogger(context: INestApplicationContext, logger: LoggerService | undefined): void {
  const ignore = (): void => undefined;
  if (logger !== undefined) {
    const methods = startLevels.map((level) => [level, (logger[level] ?? logger.error).bind(logger)] as const);
    context.useLogger({ log: ignore, warn: ignore, error: ignore, ...Object.fromEntries(methods) });
  }
  context.flushLogs();
  context.useLogger(logger ?? ['fatal', 'error', 'warn', 'log', 'debug', 'verbose']);
}

function findModule(exports: Exports, name: string, file: string): Type {
  const values = [...Object.values(exports), ...Object.values(Object(exports['default']) as Exports)];
  const module = values.find((value) => typeof value === 'function' && value.name === name);
  if (module === undefined)
    throw new TypeError(
      `${file} does not export the module ${name}; check the option \`file\`. If webpack builds that file, set output.library: { type: 'commonjs2' } so that it has exports, and do not minify the names of classes`,
    );
  return module as Type;
}
