/**
 * Log for problems that cannot be reported to a caller, such as dropped messages and failed handlers of announcements. The logger of
 * `libs/foundation/platform` implements it.
 */
export interface BusLog {
  warn(fields: Readonly<Record<string, unknown>>, message: string): void;
  error(fields: Readonly<Record<string, unknown>>, message: string): void;
}

export const silentLog: BusLog = { warn: () => undefined, error: () => undefined };
