import { type Annotation, hasAnnotation } from '@das/contracts';
import { escapeControls, nameOptions } from '../hints.js';

/** Number of warnings that are remembered. The texts can contain the ID of a job, so a server would collect them without end. */
const shownMax = 1_000;

export type Warn = Warnings['warn'];

/** Shows each warning of a client once. */
export class Warnings {
  readonly #shown = new Set<string>();

  constructor(private readonly show = (message: string): void => process.emitWarning(message, 'DasWarning')) {}

  readonly warn = (note: string, annotations?: Annotation[]): void => {
    // This note answers the client's own request to stop a job.
    if (this.#shown.has(note) || hasAnnotation({ annotations }, 'stopConfirmed')) return;
    if (this.#shown.size === shownMax) this.#shown.clear();
    this.#shown.add(note);
    this.show(escapeControls(nameOptions(note, { annotations })));
  };
}
