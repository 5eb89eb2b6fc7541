import {
  Fault,
  type ReplyOf,
  type RequestOf,
  detectLanguage,
  type inspectScript,
  defaultLanguage,
  hasTrait,
} from '@das/contracts';
import type { OwnParser } from '@das/environments';
import type { ScriptText } from '@das/workers';
import { Injectable } from '@nestjs/common';
import { JobCode } from '../code/job-code.js';
import { EnvironmentsService } from '../environments/environments.service.js';
import { StopSignal } from '../store/stop-signal.js';
import { WorkersService } from '../workers/workers.service.js';
import { createInspectionFault, throwObjectFault } from '../files/inspection-error.js';

type ParserField = 'folder' | 'venv' | 'python' | 'environment' | 'submittedFrom';

@Injectable()
export class InspectionService {
  constructor(
    private readonly code: JobCode,
    private readonly workers: WorkersService,
    private readonly environments: EnvironmentsService,
    private readonly stop: StopSignal,
  ) {}

  /**
   * Returns the functions that a script defines, without running the script.
   * @throws Fault SERVICE_UNAVAILABLE if no worker can be started, or if this node stops; VENV_UNAVAILABLE; PYTHON_UNAVAILABLE; the errors of
   * {@link JobCode} for a bundle.
   */
  inspect(request: RequestOf<typeof inspectScript>): Promise<ReplyOf<typeof inspectScript>> {
    // The shutdown kills the parser and deletes the bundle, which would look like a fault of the script or a defect.
    return this.#inspect(request).finally(() => {
      if (this.stop.signal.aborted) throw new Fault('SERVICE_UNAVAILABLE', `${this.workers.node} is stopping`);
    });
  }

  async #inspect({
    filename,
    codeText,
    language,
    bundle,
    encoded,
    entry,
    ...parser
  }: RequestOf<typeof inspectScript>): Promise<ReplyOf<typeof inspectScript>> {
    if (bundle === undefined)
      return this.#parse(
        { language: language ?? detectLanguage(filename) ?? defaultLanguage, filename, text: codeText },
        parser,
      );
    const code = await this.code
      .readEntry(bundle, { entry, language, venv: parser.venv, encoded })
      .catch(throwObjectFault);
    const script = { language: code.language, filename: code.entry, text: code.text };
    try {
      // Other parsers get no folder, because a worker cannot be reused after it had access to the files.
      const folder = hasTrait(script.language, 'parsesWholeBundle') ? code.folder : undefined;
      const found = await this.#parse(script, { ...parser, folder });
      return { ...found, entry: code.entry, language: code.language };
    } finally {
      code.release();
    }
  }

  /**
   * Parses a script. Uses `venv` and `python` only if the language is Python. For other languages, the API later rejects these options.
   */
  async #parse(
    script: ScriptText,
    { folder, venv, python, ...request }: Readonly<Partial<Record<ParserField, string | undefined>>>,
  ): Promise<ReplyOf<typeof inspectScript>> {
    const { pools } = this.workers;
    const [usedVenv, version] = hasTrait(script.language, 'usesPythonPackages') ? [venv, python] : [];
    let own: OwnParser | undefined;
    try {
      own = await this.environments.findParser(request, script.language);
      if (own === undefined) return await pools.inspect(script, folder, usedVenv, version);
      return await pools.unsandboxed.inspectWith(own.interpreter, script, own.codeFolder ?? folder);
    } catch (error) {
      return createInspectionFault(error, own === undefined ? usedVenv : undefined);
    }
  }
}
