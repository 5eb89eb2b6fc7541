import { Controller, Res } from '@nestjs/common';
import { type RequestOf, type ScriptInspection, api, optionFields } from '@das/contracts';
import { formatExactJson } from '@das/input';
import { getErrorMessage } from '@das/kernel';
import type { Response } from 'express';
import { type Call, Serves } from '../../operations/serves.js';
import { toParamsSchema } from '../params.js';
import { ScriptsService } from './scripts.service.js';
import { StoredSubmissionsService } from '../resubmission.service.js';
import { CodeBundlesService } from './code-bundles.service.js';

/** Requests that help to write a script: its functions, the options of a job, and the code of earlier jobs. */
@Controller()
export class ScriptsController {
  constructor(
    private readonly scripts: ScriptsService,
    private readonly stored: StoredSubmissionsService,
    private readonly bundles: CodeBundlesService,
  ) {}

  /** Parses a script without running it. A syntax error is part of the response. */
  @Serves(api.inspectScript)
  async inspect({ language, filename, text }: RequestOf<typeof api.inspectScript>): Promise<ScriptInspection> {
    const { functions, params, notes, fault } = await this.scripts.parse(
      { language, filename, codeText: text },
      'unknown',
    );
    if (params === undefined) return { functions, notes, fault };
    try {
      return { functions, params: { ...toParamsSchema(filename, params) } };
    } catch (thrown) {
      const message = getErrorMessage(thrown);
      return { fault: { line: params.line, column: 1, text: '', message } };
    }
  }

  /** The page builds its form from this list, because it contains no schemas. */
  @Serves(api.listJobOptions)
  listOptions() {
    return { options: optionFields };
  }

  @Serves(api.getSubmission)
  async getSubmission({ job }: RequestOf<typeof api.getSubmission>, @Res() response: Response): Promise<void> {
    response.type('json').send(formatExactJson(await this.stored.find(job)));
  }

  @Serves(api.findCode)
  async findCode({ digest }: RequestOf<typeof api.findCode>, { caller }: Call) {
    return { digest, ...(await this.bundles.findWhole(digest, caller)).size };
  }
}
