/* Starts sandbox jobs. A pool packs its code once, and any other job packs its own. */
import type { UnlinkedFile } from '@das/bundles';
import type { JobView } from '@das/contracts';
import type { Connection } from '../connection.js';
import { type GeneratedScript, type Launch, isGenerated, isText } from '../launcher.js';
import { assembleSubmission, createSubmission } from '../submission.js';
import { type Packing, packCode } from './pack-code.js';
import { type ProcessContext, readSurroundings } from './process-context.js';
import { selectVariables } from './sent-variables.js';
import { SandboxCode } from './sandbox-code.js';

/** Submits the sandbox jobs of one client, and keeps the code of its pools. */
export class SandboxJobs {
  readonly #kept = new Map<GeneratedScript, SandboxCode>();
  /** The jobs of a pool share their context. */
  readonly #surroundings = new WeakMap<ProcessContext, object>();

  constructor(private readonly connection: Connection) {}

  /**
   * Creates a job with `send`. All jobs with the same generated script get the files that the first one has packed, until {@link forget}.
   * @throws TypeError, UsageError if a file cannot or may not be sent; the errors of `send`.
   */
  async submit(
    { code, options: given, lines }: Launch,
    packing: Packing,
    send: (body: object) => Promise<JobView>,
    signal: AbortSignal,
  ): Promise<JobView> {
    const { sandbox: _, include = [], env, ...others } = given;
    const { processContext } = packing;
    const values = env && { env: selectVariables(env, processContext).values };
    const surroundings = this.#surroundings.get(processContext) ?? readSurroundings(given, processContext);
    this.#surroundings.set(processContext, surroundings);
    const options = { ...surroundings, ...others, ...values };
    // A text can come from a stranger, so its imports select no file of this machine.
    if (isText(code) && include.length > 0)
      throw new TypeError('a text in a sandbox takes its files from its field `files`, not from `include`');
    if (isText(code)) return send(createSubmission(options, code, lines));
    const known = isGenerated(code) ? this.#kept.get(code) : undefined;
    // Other jobs pack their code each time, so their notes would fill the log of a server.
    const report = (step: string): void => this.connection.note(`the pool ${given.name} ${step}`);
    const pack = (file: UnlinkedFile) => packCode(code, given, packing, file);
    const own = known ?? new SandboxCode(this.connection, pack, isGenerated(code) ? report : undefined);
    if (isGenerated(code)) this.#kept.set(code, own);
    try {
      return await own.submit((packed) => send(assembleSubmission(options, packed, lines)), signal);
    } finally {
      if (!isGenerated(code)) await own.close();
    }
  }

  /** Frees the packed code of a script, as soon as no submission uses it. Never rejects. */
  async forget(script: GeneratedScript): Promise<void> {
    const code = this.#kept.get(script);
    this.#kept.delete(script);
    await code?.close();
  }

  async close(): Promise<void> {
    await Promise.all([...this.#kept.keys()].map((script) => this.forget(script)));
  }
}
