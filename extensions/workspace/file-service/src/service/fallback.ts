import type { FallbackReason } from '@das/contracts';
import type { FileReply } from '@das/contracts/file-protocol';
import { FallbackError } from '@das/path-rules';

/** These errors mean that a path has changed since it was inspected. */
const changeCodes: ReadonlySet<string> = new Set(['EEXIST', 'ELOOP', 'ENOENT', 'ENOTDIR', 'ENOTEMPTY']);

/** Returns the name of a system error, or an empty text. */
export const getCode = (error: unknown): string => (error as NodeJS.ErrnoException).code ?? '';

/** Converts what the work on `path` has thrown. A node learns only the name of an error, because its message can contain other paths. */
export function toFallbackReason(error: unknown, path?: string): FallbackReason {
  if (error instanceof FallbackError) return error.fallback;
  if (path !== undefined && changeCodes.has(getCode(error))) return { kind: 'changed', path };
  return { kind: 'submitterDisk', path, detail: getCode(error) || (error as Error).name };
}

/** Returns the reply for what the service has thrown. */
export const toFallbackReply = (error: unknown): FileReply => ({ answer: 'refused', refusal: toFallbackReason(error) });

/** Runs `act`. @throws FallbackError, which names the path. */
export function actOn<T>(path: string, act: () => T): T {
  try {
    return act();
  } catch (error) {
    throw new FallbackError(toFallbackReason(error, path));
  }
}
