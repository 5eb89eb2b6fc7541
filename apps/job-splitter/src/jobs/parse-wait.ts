import { Fault } from '@das/contracts';

/** Maximum of `?wait=` in milliseconds. To wait longer, clients follow `/events`. */
export const waitMsMax = 300_000;

const unitMs = { ms: 1, s: 1_000, m: 60_000 } as const;

/**
 * Converts `30s`, `500ms`, `1m` or `30` (seconds) to milliseconds.
 * @throws Fault REQUEST_INVALID.
 */
export function parseWait(text: string): number {
  const match = /^(\d{1,6}(?:\.\d{1,3})?)(ms|s|m)?$/.exec(text);
  const ms = match === null ? NaN : Number(match[1]) * unitMs[(match[2] ?? 's') as keyof typeof unitMs];
  if (ms <= waitMsMax) return ms;
  throw new Fault('REQUEST_INVALID', `wait: ${JSON.stringify(text.slice(0, 40))} is not a valid duration`, {
    field: 'wait',
    expected: 'a duration like 30s or 500ms, at most 300s',
    hint: 'to wait longer, follow /v1/jobs/{id}/events',
    annotations: [{ code: 'restHint' }],
  });
}
