import type { NodeCredential } from '@das/contracts';
import { type Cancel, type Clock, DasError, getErrorMessage, toIsoString } from '@das/kernel';
import type { Logger } from '../logging.js';
import { type CredentialFile, renewHint } from './credential-file.js';

/** Longest time between two looks at the clock (ms). Timers stand still while a machine sleeps. */
const checkEveryMsMax = 60_000;

/** Calls `renew`, which writes the file, after two thirds of each lifetime. Repeats it after a failure. Does nothing without an authority. */
export function keepRenewed(
  file: CredentialFile,
  { clock, log }: { readonly clock: Clock; readonly log: Pick<Logger, 'info' | 'warn'> },
  renew: (current: NodeCredential) => Promise<void>,
): Cancel {
  if (file.current === undefined) return () => undefined;
  let isRenewing = false;
  const check = async (current: NodeCredential): Promise<void> => {
    const { issuedAt, expiresAt } = current;
    if (isRenewing || clock.now() < issuedAt + ((expiresAt - issuedAt) * 2) / 3) return;
    isRenewing = true;
    try {
      await renew(current);
      file.reload();
      log.info({ expiresAt: file.current?.expiresAt }, 'renewed the credential of this node');
    } catch (error) {
      log.warn({}, describeFailure(error, expiresAt, clock.now()));
    } finally {
      isRenewing = false;
    }
  };
  const everyMs = Math.min(checkEveryMsMax, (file.current.expiresAt - file.current.issuedAt) / 30);
  return clock.callEvery(everyMs, () => void (file.current && check(file.current)));
}

function describeFailure(error: unknown, expiresAt: number, now: number): string {
  if (expiresAt <= now) return `the credential of this node expired at ${toIsoString(expiresAt)}; ${renewHint}`;
  const hint = (error instanceof DasError && error.hint) || 'start a node that has the authority';
  return `the credential of this node expires at ${toIsoString(expiresAt)} and was not renewed: ${getErrorMessage(error)}; ${hint}`;
}
