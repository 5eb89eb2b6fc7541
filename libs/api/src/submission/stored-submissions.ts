import { Injectable } from '@nestjs/common';
import { Fault, type JobSpec, type Submission, readBlob } from '@das/contracts';
import { parseTypedValue } from '@das/input';
import { readCode } from '@das/store-client';
import { StoreClient } from '@das/store-client';

/** Reads what a user has submitted, so that it can be changed and submitted again. */
@Injectable()
export class StoredSubmissions {
  constructor(private readonly store: StoreClient) {}

  /** Returns the submission of a job. Uploaded items are omitted, because they can be large. @throws Fault JOB_NOT_FOUND; CODE_NOT_FOUND. */
  async find(id: string): Promise<Submission> {
    const { spec } = (await this.store.readJob(id)).record;
    const { options, functions, command, input, params, exactParams } = spec;
    return {
      ...options,
      // The job has its own copy of the reused results, and the earlier job may be deleted.
      reuse: undefined,
      resume: undefined,
      envFrom: options.env && spec.job,
      // A number would make a retry repeat errors too.
      retries: spec.retriesOnlyCrashes === true ? undefined : options.retries,
      buckets: functions.reduce ? options.buckets : undefined,
      code: await this.#readCode(spec),
      command,
      input: input.kind === 'range' ? { range: [input.from, input.to] } : undefined,
      params: exactParams === undefined ? params : (parseTypedValue(exactParams) as Submission['params']),
    };
  }

  async #readCode({ name, language, filename, code, bundle, commandText }: JobSpec): Promise<Submission['code']> {
    if (bundle !== undefined)
      return language === 'command'
        ? { language, filename, text: commandText, bundle: code }
        : { language, filename: name, entry: filename, bundle: code };
    const bytes = await readCode(code, (request) => this.store.ask(readBlob, request));
    if (bytes === undefined) throw new Fault('CODE_NOT_FOUND', `the code ${code.slice(0, 12)} is not stored`);
    return { language, filename, text: bytes.toString() };
  }
}
