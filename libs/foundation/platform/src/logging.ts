import { redactUrls } from '@das/kernel';
import { context, trace } from '@opentelemetry/api';
import { pino } from 'pino';

export type LogFields = Readonly<Record<string, unknown>>;
export type LogLevel = 'debug' | 'info' | 'warn' | 'error';

/**
 * Writes JSON lines. The fields contain the IDs that a search needs (`job`, `part`, `attempt`), and `err` for a thrown error. The fields
 * never contain secrets.
 */
export interface Logger {
  debug(fields: LogFields, message: string): void;
  info(fields: LogFields, message: string): void;
  warn(fields: LogFields, message: string): void;
  error(fields: LogFields, message: string): void;
}

export interface LoggerOptions {
  readonly node: string;
  readonly service: string;
  readonly level: LogLevel;
  /** Destination of the lines (default: standard error). */
  readonly destination?: { write(line: string): void };
  /** Called for every warning and error, for example to publish them to the cluster. This function must not log anything itself. */
  readonly onWarning?: (level: 'warn' | 'error', message: string) => void;
  /** Called for every line that is written, for example to send it to a collector. */
  readonly onLine?: ((level: LogLevel, fields: LogFields, message: string) => void) | undefined;
}

/** Size of the buffer for lines that cannot be written yet (bytes). If it is full, further lines are lost. */
const unwrittenBytesMax = 1024 * 1024;
const stderrDestination = pino.destination({ fd: 2, sync: true, maxLength: unwrittenBytesMax });
// A full disk must not stop the service. Without this listener, a failed write would end the process.
stderrDestination.on('error', () => undefined);

/** Creates a logger. Each line contains the node, the service and, inside a span, the trace ID. The level omits no audit line. */
export function createLogger(options: LoggerOptions): Logger {
  const { node, service, level, destination = stderrDestination, onWarning, onLine } = options;
  const settings = {
    level,
    base: { node, service },
    timestamp: pino.stdTimeFunctions.isoTime,
    formatters: { level: (label: string) => ({ level: label }) },
    // `redact` has serialized the errors already.
    serializers: { err: (err: unknown) => err },
    messageKey: 'message',
    mixin: getActiveTrace,
  };
  const filtered = pino(settings, destination);
  const unfiltered = filtered.child({}, { level: 'debug' });
  const write = (at: LogLevel, given: LogFields, text: string): void => {
    const out = given['audit'] === true ? unfiltered : filtered;
    if (!out.isLevelEnabled(at) && at !== 'warn') return;
    const fields = redact(given) as LogFields;
    const message = redactText(text);
    out[at](fields, message);
    if (out.isLevelEnabled(at)) onLine?.(at, fields, message);
    if (at === 'warn' || at === 'error') onWarning?.(at, message);
  };
  return {
    debug: (fields, message) => write('debug', fields, message),
    info: (fields, message) => write('info', fields, message),
    warn: (fields, message) => write('warn', fields, message),
    error: (fields, message) => write('error', fields, message),
  };
}

function getActiveTrace(): { trace?: string } {
  const span = trace.getSpanContext(context.active());
  return span === undefined ? {} : { trace: span.traceId };
}

const secretField = /^(authorization|(set-)?cookie|password|secret)$|token$|seed$/i;
/** Values below this depth are omitted. This also stops cycles. */
const depthMax = 6;

const redactText = (text: string): string => redactUrls(text).replace(/\b(das_[a-z2-7]{10}_)[\w-]{43}/g, '$1…');

/** Returns a copy without the values of secret fields, the passwords in URLs, and the secrets of tokens. */
function redact(value: unknown, depth = 0): unknown {
  if (typeof value === 'string') return redactText(value);
  if (typeof value !== 'object' || value === null || value instanceof Date) return value;
  if (depth > depthMax || ArrayBuffer.isView(value)) return '…';
  if (Array.isArray(value)) return value.map((item) => redact(item, depth + 1));
  const fields = Object.entries(value instanceof Error ? pino.stdSerializers.err(value) : value);
  return Object.fromEntries(
    fields.map(([name, field]) => [
      name,
      field !== undefined && secretField.test(name) ? '…' : redact(field, depth + 1),
    ]),
  );
}
