import { type ServiceLogLine, recentLogLinesMax } from '@das/contracts';
import { type Clock, getErrorMessage } from '@das/kernel';
import type { LogFields, LogLevel } from '../logging.js';

/** Maximum length of a line (characters), so that the lines of all services of a node fit into one message. */
const lineCharsMax = 1_000;

/** Keeps the newest lines of the log of a service in memory, so that users can read them without access to the machine. */
export class RecentLog {
  readonly lines: ServiceLogLine[] = [];

  constructor(
    private readonly service: string,
    private readonly clock: Pick<Clock, 'now'>,
  ) {}

  /** Keeps a line. Ignores lines with an `origin`, which the telemetry service has copied from the logs of other services. */
  add(level: LogLevel, { origin, err }: LogFields, text: string): void {
    if (level === 'debug' || origin !== undefined) return;
    const cause = err === undefined ? '' : getErrorMessage(err);
    const whole = text.includes(cause) ? text : `${text}: ${cause}`;
    const message = whole.length > lineCharsMax ? `${whole.slice(0, lineCharsMax)}…` : whole;
    this.lines.push({ at: this.clock.now(), service: this.service, level, message });
    if (this.lines.length > recentLogLinesMax) this.lines.shift();
  }
}
