import type { GlobalOptions } from '../../context.js';

/** The values of `-S` and `--sshloginfile`. */
export interface HostOptions extends GlobalOptions {
  readonly sshlogin?: readonly string[];
  readonly sshloginfile?: readonly string[];
}

export const namesHosts = ({ sshlogin, sshloginfile }: HostOptions): boolean =>
  (sshlogin ?? sshloginfile) !== undefined;
