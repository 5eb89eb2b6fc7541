import type { Operation, ServiceName } from '@das/contracts';
import type { DynamicModule, INestApplication, Type } from '@nestjs/common';
import type { Clock, NodeId } from '@das/kernel';
import type { EventLog, ServiceBus } from '@das/messaging';
import type { NodeAttributes } from './attributes.js';
import type { CredentialFile } from '../credentials/credential-file.js';
import type { Logger } from '../logging.js';

export { type ServiceName, serviceNames } from '@das/contracts';

/**
 * Everything that the platform provides to a service. A Nest provider injects only the members that it uses, each with its own token
 * (tokens.ts).
 */
export interface ServiceContext {
  readonly node: NodeId;
  readonly service: ServiceName;
  readonly clock: Clock;
  readonly bus: ServiceBus;
  readonly events: EventLog;
  readonly log: Logger;
  readonly credential: CredentialFile;
  /** Creates a random ID of 22 characters of `[A-Za-z0-9_-]`. */
  readonly createId: () => string;
  /** Publishes attributes of this node to the cluster while the service runs. */
  readonly describe: (facts: NodeAttributes) => void;
  /** The environment, for `loadConfig(schema, env)`. Services do not read `process.env`. */
  readonly env: Readonly<Record<string, string | undefined>>;
}

/** A service: a Nest module that handles messages, and HTTP requests if it has an API. */
export interface ServiceDefinition {
  readonly name: ServiceName;
  /** Requests that must not wait behind the others. The service receives them on a second connection to the broker. */
  readonly urgent?: readonly Operation<unknown, unknown>[];
  /** Returns the Nest module of the service. Called after the service has connected to the message bus. */
  getModule(context: ServiceContext): Type | DynamicModule | Promise<DynamicModule>;
  /** Global modules with optional features. The service does not import them, so only the program that starts it can add them. */
  readonly extensions?: readonly (Type | DynamicModule)[];
  /** Returns the address on which the service listens for HTTP requests. Omitted if the service has no HTTP API. */
  getHttpAddress?(context: ServiceContext): {
    readonly host: string;
    readonly port: number;
    readonly scheme?: 'http' | 'https';
  };
  /**
   * Configures the HTTP application before it listens: body parsers, filters and middleware. Without this function, the application accepts
   * JSON bodies up to the size limit of a submission.
   */
  configureHttp?(app: INestApplication, context: ServiceContext): void | Promise<void>;
}

/**
 * Returns the reasons why a service is not ready, or an empty list. A module can provide this function with the token {@link READINESS}.
 * `/health/ready` and the operation `health` call it.
 */
export type Readiness = () => readonly string[] | Promise<readonly string[]>;
export const READINESS = Symbol('Readiness');

/**
 * Takes no new work, and resolves when the running work has ended, or soon after `interrupt`. It has a time limit of its own. A module can
 * provide this function with the token {@link FINISH_WORK}.
 */
export type FinishWork = (interrupt: AbortSignal) => Promise<void>;
export const FINISH_WORK = Symbol('FinishWork');

export interface RunningService {
  readonly name: ServiceName;
  /** Base URL of the HTTP API, if the service has one. */
  readonly url: string | undefined;
  /** Precedes {@link close} in an orderly stop. The service still handles its messages meanwhile. */
  readonly finishWork?: FinishWork | undefined;
  close(): Promise<void>;
}

/** The diagnostics channel on which an executor passes its reports to the process of its node. */
export const localReportChannel = 'das.local-report';
/** The diagnostics channel on which a service says that a long step of its start makes progress. */
export const startProgressChannel = 'das.start-progress';
