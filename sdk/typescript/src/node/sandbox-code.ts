import { type ClusterClient, hasCode, isCodeStored } from '@das/api-client';
import { UnlinkedFile } from '@das/bundles';
import { succeeds } from '@das/kernel';
import { unlessAborted } from '@das/platform/basics';
import type { PackedCode } from '../submission.js';
import type { CodeVersion, PackedBundle } from './pack-code.js';
import { readIntoBlob, storeObjects } from './upload-code.js';

/** Creates a job with the given code. */
type Send<T> = (code: PackedCode) => Promise<T>;

/** Code that is packed once, and uploaded whenever the cluster lacks it. */
export class SandboxCode {
  #file = new UnlinkedFile();
  #packing: Promise<CodeVersion> | undefined;
  /** The latest submission that has made sure that the cluster has the bundle. Resolves with false if it has failed. */
  #delivery: Promise<boolean> | undefined;
  readonly #submissions = new Set<Promise<unknown>>();

  /** `pack` is called again only if it has failed. */
  constructor(
    private readonly client: ClusterClient,
    private readonly pack: (file: UnlinkedFile) => Promise<CodeVersion>,
    /** Receives the steps that can take long. */
    private readonly report: (step: string) => void = () => undefined,
  ) {}

  /** After the first job, this usually takes one request. @throws the errors of `pack` and `send`; ProblemError, NoClusterError. */
  submit<T>(send: Send<T>, signal: AbortSignal): Promise<T> {
    const submission = this.#submit(send, signal).finally(() => this.#submissions.delete(submission));
    this.#submissions.add(submission);
    return submission;
  }

  /** Frees the packed bytes when the running submissions have ended. Never rejects. */
  async close(): Promise<void> {
    await Promise.allSettled([...this.#submissions, this.#packing]);
    await this.#file.close();
  }

  /** Only one of several simultaneous submissions uploads the code. The others wait for it, and then name the digest. */
  async #submit<T>(send: Send<T>, signal: AbortSignal): Promise<T> {
    const wait = <U>(work: Promise<U>): Promise<U> => unlessAborted(signal, work, () => signal.reason as Error);
    const { fields, bundle } = await wait((this.#packing ??= this.#packOnce()));
    if (bundle === undefined) return send({ fields });
    for (;;) {
      const delivery = this.#delivery;
      try {
        if (delivery && (await wait(delivery))) return await send({ fields: { ...fields, bundle: bundle.digest } });
      } catch (thrown) {
        if (!hasCode(thrown, 'CODE_NOT_FOUND') && !hasCode(thrown, 'OBJECT_NOT_FOUND')) throw thrown;
      }
      if (delivery === this.#delivery) break;
    }
    const job = this.#deliver(fields, bundle, send, signal);
    this.#delivery = succeeds(job);
    return job;
  }

  async #packOnce(): Promise<CodeVersion> {
    const file = this.#file;
    this.report('packs its code');
    try {
      return await this.pack(file);
    } catch (thrown) {
      // The user can mend the cause, such as a missing file, while the pool lives.
      this.#packing = undefined;
      this.#file = new UnlinkedFile();
      await file.close();
      throw thrown;
    }
  }

  /** Uploads what the cluster lacks, and creates the job. The objects of a bundle have their own lifetime, so they come first. */
  async #deliver<T>(fields: object, bundle: PackedBundle, send: Send<T>, signal: AbortSignal): Promise<T> {
    this.report('uploads the files that the cluster lacks');
    await storeObjects(this.client, bundle.objects, signal);
    return (await isCodeStored(this.client, bundle.digest, signal))
      ? send({ fields: { ...fields, bundle: bundle.digest } })
      : send({ fields, archive: await readIntoBlob(bundle.encode()) });
  }
}
