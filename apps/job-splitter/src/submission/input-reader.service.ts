import { Inject, Injectable } from '@nestjs/common';
import { Fault, type InputKind, type JobRecord, columnTypesMax, limits, readItems } from '@das/contracts';
import { InputSummary, peekTableForm } from '@das/input';
import type { Clock } from '@das/kernel';
import { CLOCK } from '@das/platform';
import { StoreClient } from '@das/store-client';
import { UserObjects } from '../objects/user-objects.js';
import { cutBlocks, takeItems } from './cut-blocks.js';
import { listFields, peekItems } from './input/fields.js';
import type { JobDraft } from './build-spec.js';
import type { SubmitOptions } from './submit-options.js';
import type { InputBlocks } from './block-builder.js';

/** The input of a job before it is stored. */
export interface OpenedInput {
  /** Reads the upload block by block. Undefined if the job has no new items to store, like a range or a resubmission. */
  readonly blocks: InputBlocks | undefined;
  /** The fields of the first items, if a command can use them. Undefined if there are no items. */
  readonly fields: string[] | undefined;
  /** The input of the plan, with the form of an uploaded table. */
  readonly kind: InputKind;
}

/** Opens the input of a submission. It reads no more than the first items, so an upload of any size needs little memory. */
@Injectable()
export class InputReaderService {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly objects: UserObjects,
    private readonly store: StoreClient,
  ) {}

  /** @throws Fault with a 4xx status if the first items are invalid. */
  async open(draft: JobDraft, options: SubmitOptions): Promise<OpenedInput> {
    const { sample } = draft.submission;
    const { blocks, ...input } = await this.openAll(draft, options);
    if (blocks === undefined && options.upload !== undefined)
      throw new Fault('INPUT_UNEXPECTED', 'the part `input` was sent, but the job does not take uploaded items', {
        field: 'input',
      });
    return { ...input, blocks: blocks && sample !== undefined ? takeItems(blocks, sample) : blocks };
  }

  private async openAll(draft: JobDraft, options: SubmitOptions): Promise<OpenedInput> {
    const { input: given } = draft.submission;
    const { input: kind } = draft.plan;
    const isText = given !== undefined && 'format' in given && given.format !== 'files';
    if (!isText || kind.kind !== 'blocks' || options.upload === undefined)
      return { ...(await this.openItems(draft, options)), kind };
    const { files, form, isWorkbook } = await peekTableForm(options.upload, { ...given, format: 'csv' });
    const { summary = new InputSummary() } = options;
    const { blocks, fields } = await this.openItems(draft, { ...options, summary, upload: files });
    // The types of a workbook's columns are known with its first items.
    const all = isWorkbook === true && blocks !== undefined ? (await peekItems(blocks)).blocks : blocks;
    const ofSheet = summary.columnTypes?.filter(([name = '']) => name.length <= 200).slice(0, columnTypesMax);
    const columnTypes = given.columnTypes ?? ofSheet;
    const table = columnTypes === undefined ? form : { ...form, columnTypes };
    return { blocks: all, fields, kind: table ? { ...kind, table } : kind };
  }

  private async openItems(
    { submission, plan, fieldUses, earlier }: JobDraft,
    options: SubmitOptions,
  ): Promise<Omit<OpenedInput, 'kind'>> {
    const { input } = plan;
    const hasNewItems = input.kind === 'blocks' && input.open === undefined && earlier === undefined;
    const blocks = hasNewItems
      ? cutBlocks(submission, { ...options, fieldUses }, this.objects.open(options.caller), this.clock)
      : undefined;
    // Files have no fields.
    if (fieldUses.length === 0 || input.kind !== 'blocks' || input.files === true) return { blocks, fields: [] };
    // An open job has no items yet. An item fails later if it lacks a field that the command requires.
    if (input.open !== undefined) {
      const required = fieldUses.filter(({ kind }) => kind === 'required').map(({ name }) => name);
      return { blocks, fields: [...new Set(required)] };
    }
    if (earlier !== undefined) return { blocks, fields: await this.readStoredFields(earlier.record) };
    const peeked = await peekItems(blocks ?? []);
    return { blocks: peeked.blocks, fields: listFields(peeked.first) };
  }

  private async readStoredFields({ spec, generation, items }: JobRecord): Promise<string[] | undefined> {
    if (items === 0) return undefined;
    const request = { job: spec.job, generation, from: 0, to: Math.min(items, limits.blockItemsMax) };
    const { raw } = await this.store.ask(readItems, request);
    return listFields(raw);
  }
}
