import { Controller, Inject, Res } from '@nestjs/common';
import { Fault, type ReplyOf, api, createValidationFault, previewSpecSchema } from '@das/contracts';
import { InputSummary } from '@das/input';
import type { Clock } from '@das/kernel';
import { CLOCK } from '@das/platform';
import type { Response } from 'express';
import { readMultipart } from '../body/multipart.js';
import { Serves } from '../operations/serves.js';
import { type Caller, getCaller } from '../shared/caller.js';
import { CodeBundlesService } from './code/code-bundles.service.js';
import { CodeInspectorService } from './code/code-inspector.service.js';
import { readsLines } from './command.js';
import { takeItems } from './cut-blocks.js';
import { cutInput } from './input/cut-input.js';
import { createFieldTest, selectFieldUses } from './input/fields.js';
import { parseSubmission } from './parse-submission.js';

const previewItemsMax = 5;

/** Shows the first items of an upload, as a job would get them. */
@Controller()
export class InputPreviewController {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly bundles: CodeBundlesService,
    private readonly inspector: CodeInspectorService,
  ) {}

  @Serves(api.previewInput)
  async preview(_: object, @Res({ passthrough: true }) { req }: Response): Promise<ReplyOf<typeof api.previewInput>> {
    const caller = getCaller(req);
    const enter = () => this.bundles.limiter.enter(caller.user);
    const { submission, input: files, release } = await readMultipart(req, enter, this.clock);
    release();
    const parsed = previewSpecSchema.safeParse(submission);
    if (!parsed.success) throw createValidationFault(parsed.error, 'the submission');
    const { input, command } = parsed.data;
    if (files === undefined || input === undefined || !('format' in input) || input.format === 'files')
      throw new Fault('INPUT_MISSING', 'the part `input` with lines or rows is missing', { field: 'input' });
    const summary = new InputSummary();
    const uses = command === undefined ? [] : await this.findFieldUses(submission, caller);
    const blocks = cutInput(files, {
      ...input,
      format: input.format,
      readsLines: readsLines({ command }, uses),
      isNamedField: createFieldTest(uses),
      summary,
      clock: this.clock,
    });
    const taken = (await Array.fromAsync(takeItems(blocks, previewItemsMax))).flat();
    const items = Buffer.concat(taken.map(({ bytes }) => bytes))
      .toString()
      .split('\n')
      .slice(0, -1);
    return { items, input: summary.toString() };
  }

  /** A command gets rows instead of lines if it names their fields. */
  private async findFieldUses(submission: unknown, caller: Caller) {
    const { fieldUses, withLanguage } = await this.inspector.inspect(parseSubmission(submission), undefined, caller);
    return selectFieldUses(fieldUses, withLanguage.command);
  }
}
