import { context } from '@opentelemetry/api';
import { SeverityNumber } from '@opentelemetry/api';
import type { LogFields, LogLevel } from '../logging.js';
import type { ServiceIdentity } from '../service-identity.js';
import { exportLogs } from './sdk.js';

const severities: Readonly<Record<LogLevel, SeverityNumber>> = {
  debug: SeverityNumber.DEBUG,
  info: SeverityNumber.INFO,
  warn: SeverityNumber.WARN,
  error: SeverityNumber.ERROR,
};

/** Sends the log lines of one service to a collector. */
export interface LogExport {
  readonly write: (level: LogLevel, fields: LogFields, message: string) => void;
  readonly close: () => Promise<void>;
}

/** Starts to send log lines. Each line contains the ID of the active trace, and the log fields as attributes. */
export function startLogExport(identity: ServiceIdentity): LogExport {
  const { logger, shutdown } = exportLogs(identity);
  return {
    write: (level, fields, message) => {
      // The telemetry service also logs the warnings of other nodes. They are not sent again, because the services on those nodes have
      // already sent them.
      if (fields['origin'] !== undefined) return;
      const severity = { severityNumber: severities[level], severityText: level };
      logger.emit({ ...severity, body: message, attributes: toAttributes(fields), context: context.active() });
    },
    close: shutdown,
  };
}

/** Converts log fields to attributes with the same names as in spans, for example `job` to `das.job`. */
function toAttributes({ err, ...fields }: LogFields): Record<string, string | number | boolean> {
  const named = Object.entries(fields).flatMap(([name, value]) =>
    typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean'
      ? [[`das.${name}`, value] as const]
      : [],
  );
  // The logger has converted the error to an object without secrets.
  const { type = 'Error', name = type, message, stack = '' } = (err ?? {}) as Partial<Error> & { type?: string };
  if (message === undefined) return Object.fromEntries(named);
  const exception = { 'exception.type': name, 'exception.message': message };
  return { ...Object.fromEntries(named), ...exception, 'exception.stacktrace': stack };
}
