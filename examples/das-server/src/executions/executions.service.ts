import {
  Inject,
  Injectable,
  NotFoundException,
  type OnModuleDestroy,
  ServiceUnavailableException,
} from '@nestjs/common';
import { Execution } from './execution.js';
import { SERVER_SETTINGS, type ServerSettings } from './settings.js';

/** Maximum number of running executions. They share one thread. */
export const runningMax = 16;
/** Maximum number of executions that the server remembers. Each keeps only its parameters. */
export const executionsMax = 1_000;

/** Starts executions, and keeps the latest ones, so that a client can read their streams again. */
@Injectable()
export class ExecutionsService implements OnModuleDestroy {
  readonly #executions = new Map<string, Execution>();

  constructor(@Inject(SERVER_SETTINGS) private readonly settings: ServerSettings) {}

  /** @throws ServiceUnavailableException if too many executions are running. */
  start(params: unknown): Execution {
    const ended = [...this.#executions.values()].filter(({ isRunning }) => !isRunning);
    if (this.#executions.size - ended.length >= runningMax)
      throw new ServiceUnavailableException(`${runningMax} queries are running already. Try again later.`);
    if (this.#executions.size >= executionsMax && ended[0]) this.#executions.delete(ended[0].id);
    const execution = new Execution(this.settings, params);
    this.#executions.set(execution.id, execution);
    return execution;
  }

  /** @throws NotFoundException */
  get(id: string): Execution {
    const execution = this.#executions.get(id);
    if (execution === undefined) throw new NotFoundException('The execution is unknown. Send the query again.');
    return execution;
  }

  onModuleDestroy(): void {
    for (const execution of this.#executions.values()) execution.cancel();
  }
}
