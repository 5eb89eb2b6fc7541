import type { LifetimeOptions } from '../../core/lifetime.js';
import type { ConfirmOptions } from '../safety/confirm-loss.js';

/** Options of both commands that start nodes. */
export interface StartOptions extends ConfirmOptions {
  readonly bind?: string | undefined;
  readonly port?: string;
  readonly relayPort?: string | undefined;
  readonly gpus?: string;
  readonly split?: boolean | undefined;
  /** Names of the variables that all jobs get. */
  readonly env?: readonly string[];
  readonly tlsName?: readonly string[];
  readonly allowRead?: readonly string[];
  readonly allowWrite?: readonly string[];
  /** Ignores the options and settings of the last start. */
  readonly reset?: boolean;
  readonly detach?: boolean;
  /** True in the background process that `--detach` or systemd starts. */
  readonly supervised?: boolean;
  /** Only for `das join`. */
  readonly outboundOnly?: boolean;
}
export interface UpOptions extends StartOptions {
  readonly nodes?: string | undefined;
  readonly natsPort?: string;
  readonly replicas?: string;
  /** True if another command has started the cluster because none was running. */
  readonly stopWhenIdle?: boolean;
}
export interface JoinOptions extends StartOptions, LifetimeOptions {
  readonly invitationFile?: string;
  readonly server?: boolean;
  readonly via?: string | undefined;
  readonly name?: string | undefined;
}
