import { Injectable } from '@nestjs/common';
import type { Functions, JobSpec } from '@das/contracts';
import type { FieldUse } from '@das/contracts/parallel';
import type { Caller } from '../../shared/caller.js';
import type { CheckedCode, CheckedSubmission } from '../checked-submission.js';
import { CodeBundlesService, type StoredBundle } from './code-bundles.service.js';
import type { ParamsSchema } from '../params.js';
import { ScriptsService, sha256Hex } from './scripts.service.js';

/** The code of a job, as stored in its specification. */
type JobCode = Pick<JobSpec, 'language' | 'filename' | 'code' | 'bundle' | 'commandText'>;

/** A submission whose code is checked. */
export interface InspectedCode {
  /** The submission as the client sent it, with the digest of its bundle. */
  readonly withBundleDigest: CheckedSubmission;
  /** The same, with the language and the entry that the inspection has detected. The idempotency key does not cover them. */
  readonly withLanguage: CheckedSubmission;
  readonly defined: Functions;
  readonly code: JobCode;
  /** The objects that contain the large files of the bundle. */
  readonly objects: readonly string[];
  /** The parameters that the script describes. */
  readonly schema: ParamsSchema | undefined;
  readonly notes: readonly string[];
  /** The names in braces in a command. */
  readonly fieldUses: readonly FieldUse[];
}

/** Checks the code of submissions, whether it is a text, an archive or a stored bundle. */
@Injectable()
export class CodeInspectorService {
  constructor(
    private readonly scripts: ScriptsService,
    private readonly bundles: CodeBundlesService,
  ) {}

  /** Returns the functions that the code of a submission defines. If the code is an archive, stores it first. */
  async inspect(given: CheckedSubmission, archive: Uint8Array | undefined, caller: Caller): Promise<InspectedCode> {
    const bundle = await this.resolveBundle(given, archive, caller);
    // Replace the code with the digest of its bundle. A client can then repeat the submission with only this digest, and gets the same job.
    const submission = bundle ? { ...given, code: toBundledCode(given.code, bundle.digest) } : given;
    const inspected = await this.scripts.inspect(submission, bundle?.encoded);
    const { functions: defined, entry, language, params: schema } = inspected;
    const withLanguage = { ...submission, code: { ...submission.code, language, filename: entry } };
    const code: JobCode = bundle
      ? {
          language,
          filename: entry,
          code: bundle.digest,
          bundle: bundle.size,
          commandText: submission.command && submission.code.text,
        }
      : { language, filename: entry, code: sha256Hex(submission.code.text) };
    // Notes and fields concern placeholders, and a command that runs once has none.
    const { notes = [], fieldUses = [] } = submission.command?.once === true ? {} : inspected;
    // The notes concern single quotes, which protect no placeholder by the rules of GNU parallel.
    const ownNotes = submission.command?.values === undefined ? notes : [];
    const objects = bundle?.objects.map(({ digest }) => digest) ?? [];
    return { withBundleDigest: submission, withLanguage, defined, code, objects, schema, notes: ownNotes, fieldUses };
  }

  private async resolveBundle(
    { code: { bundle: digest }, shareWorkers }: CheckedSubmission,
    archive: Uint8Array | undefined,
    caller: Caller,
  ): Promise<StoredBundle | undefined> {
    if (archive === undefined && digest === undefined) return undefined;
    if (archive === undefined && shareWorkers === true) return this.bundles.findRecent(digest!, caller);
    const bundle = await (archive ? this.bundles.accept(archive, caller) : this.bundles.find(digest!, caller));
    await this.bundles.checkObjects(bundle, caller);
    return bundle;
  }
}

/**
 * Replaces the submitted code with the digest of its bundle. The fields have a fixed order, because the digest of the submission depends on
 * the order.
 */
const toBundledCode = ({ language, filename, text, entry }: CheckedCode, bundle: string): CheckedCode => ({
  language,
  filename,
  text,
  bundle,
  ...(entry !== undefined && { entry }),
});
