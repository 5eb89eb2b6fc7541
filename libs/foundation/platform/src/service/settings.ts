import { Inject, Injectable, type InjectionToken } from '@nestjs/common';
import type { z } from 'zod';
import { commonConfig } from '../common-config.js';
import { type Env, loadConfig } from '../config.js';
import { CredentialFile } from '../credentials/credential-file.js';
import type { ServiceContext } from './service.js';

/** Injection tokens for the members of {@link ServiceContext}. All modules of a service can inject them. */
export const NODE_ID = Symbol('NodeId');
export const CLOCK = Symbol('Clock');
export const BUS = Symbol('ServiceBus');
export const EVENT_LOG = Symbol('EventLog');
export const LOGGER = Symbol('Logger');
export const NEW_ID = Symbol('createId');
export const DESCRIBE_NODE = Symbol('describe');
export const ENVIRONMENT = Symbol('Environment');

/** The token of each member of the service context. The member `service` has no token, because each service knows its own name. */
export const contextTokens: Readonly<Record<Exclude<keyof ServiceContext, 'service'>, InjectionToken>> = {
  node: NODE_ID,
  clock: CLOCK,
  bus: BUS,
  events: EVENT_LOG,
  log: LOGGER,
  credential: CredentialFile,
  createId: NEW_ID,
  describe: DESCRIBE_NODE,
  env: ENVIRONMENT,
};

/**
 * Creates the base class of typed settings that Nest can inject: `class LeaderSettings extends createSettings(leaderConfig) {}`. Add the
 * class to the providers of a module. Its constructor reads the environment and throws a ConfigError with all invalid settings.
 */
export function createSettings<Schema extends z.ZodObject>(
  schema: Schema,
): new (env: Env) => Readonly<z.output<Schema>> {
  @Injectable()
  class Settings {
    constructor(@Inject(ENVIRONMENT) env: Env) {
      Object.assign(this, loadConfig(schema, env));
    }
  }
  return Settings as new (env: Env) => Readonly<z.output<Schema>>;
}

/** The settings of all services. Every module can inject them. */
export class CommonSettings extends createSettings(commonConfig) {}
