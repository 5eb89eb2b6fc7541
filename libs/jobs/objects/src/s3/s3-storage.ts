import type * as S3 from '@aws-sdk/client-s3';
import { Fault } from '@das/contracts';
import { getErrorMessage, redactUrls, trimTrailingSlashes } from '@das/kernel';
import pLimit from 'p-limit';
import type { ObjectStorage } from '../ports/object-storage.js';

type Sdk = typeof S3;
type S3Client = S3.S3Client;
/** Returns the options of one request, and starts its timeout. */
type BeginRequest = () => { readonly abortSignal: AbortSignal };

/**
 * Maximum number of concurrent requests. The SDK has the same number of connections. Further requests would wait for a connection, and
 * could exceed their timeout.
 */
const requestsMax = 50;

export interface S3Options {
  readonly bucket: string;
  /** Prefix of all names in the bucket, without a trailing slash. May be empty. */
  readonly prefix: string;
  /** Address of a compatible server. By default, the SDK uses AWS_ENDPOINT_URL or the address of Amazon. */
  readonly endpoint?: string | undefined;
  /** Maximum duration of one request, including the body of its response (ms). A request transfers at most one page. */
  readonly timeoutMs?: number;
}

/** Parses `s3://bucket/prefix`. Returns undefined for any other text. */
export function parseS3Url(url: string): Pick<S3Options, 'bucket' | 'prefix'> | undefined {
  const [, bucket, prefix = ''] = /^s3:\/\/([a-z0-9][a-z0-9.-]{1,61}[a-z0-9])(?:\/(.*))?$/.exec(url) ?? [];
  return bucket === undefined ? undefined : { bucket, prefix: trimTrailingSlashes(prefix) };
}

/**
 * Stores each page as one object of S3 or of a compatible server. Region, keys and endpoint come from the usual `AWS_…` variables. The SDK
 * is large, so it is loaded at the first use.
 */
export class S3ObjectStorage implements ObjectStorage {
  readonly #limit = pLimit(requestsMax);
  #connection: Promise<{ readonly client: S3Client; readonly sdk: Sdk }> | undefined;

  constructor(private readonly options: S3Options) {}

  put(key: string, page: number, bytes: Uint8Array): Promise<void> {
    return this.#run(async (client, { PutObjectCommand }, begin) => {
      await client.send(new PutObjectCommand({ ...this.#place(key, page), Body: bytes }), begin());
    });
  }

  get(key: string, page: number): Promise<Uint8Array | undefined> {
    return this.#run(async (client, { GetObjectCommand, NoSuchKey }, begin) => {
      try {
        const { Body } = await client.send(new GetObjectCommand(this.#place(key, page)), begin());
        return await Body?.transformToByteArray();
      } catch (error) {
        if (error instanceof NoSuchKey) return undefined;
        throw error;
      }
    });
  }

  /** Deletes the pages one by one. `DeleteObjects` always sends a checksum, which some compatible servers refuse. */
  delete(key: string): Promise<void> {
    return this.#run(async (client, { ListObjectsV2Command, DeleteObjectCommand }, begin) => {
      const { Bucket, Key } = this.#place(key, 0);
      const Prefix = Key.slice(0, -1);
      for (let more = true; more;) {
        const { Contents = [], IsTruncated = false } = await client.send(
          new ListObjectsV2Command({ Bucket, Prefix }),
          begin(),
        );
        for (const { Key: page } of Contents)
          await client.send(new DeleteObjectCommand({ Bucket, Key: page }), begin());
        more = IsTruncated && Contents.length > 0;
      }
    });
  }

  #place(key: string, page: number): { Bucket: string; Key: string } {
    const { bucket, prefix } = this.options;
    return { Bucket: bucket, Key: `${prefix === '' ? '' : `${prefix}/`}${key}/${page}` };
  }

  async #run<T>(act: (client: S3Client, sdk: Sdk, begin: BeginRequest) => Promise<T>): Promise<T> {
    const { timeoutMs = 8_000 } = this.options;
    let latest: AbortSignal | undefined;
    // By default, the SDK waits forever, and its own timeouts end at the headers. Stalled requests would use up all connections.
    const begin: BeginRequest = () => ({ abortSignal: (latest = AbortSignal.timeout(timeoutMs)) });
    try {
      const { client, sdk } = await (this.#connection ??= connect(this.options));
      return await this.#limit(act, client, sdk, begin);
    } catch (error) {
      const name = error instanceof Error && error.name !== 'Error' ? `${error.name}: ` : '';
      const reason = latest?.aborted
        ? `no complete reply within ${timeoutMs / 1_000} s`
        : name + getErrorMessage(error);
      throw new Fault('OBJECTS_UNAVAILABLE', `the storage s3://${this.options.bucket}: ${redactUrls(reason)}`, {
        hint: 'check DAS_OBJECTS and the AWS_… variables of the node',
        cause: error,
      });
    }
  }
}

async function connect({ endpoint }: S3Options): Promise<{ readonly client: S3Client; readonly sdk: Sdk }> {
  const sdk = await import('@aws-sdk/client-s3');
  const client = new sdk.S3Client({
    // Do not retry here. The clients of the results-store repeat failed requests, and each of their requests has a timeout of 10 s.
    maxAttempts: 1,
    // Compatible servers often have one address for all buckets, so the path contains the name of the bucket.
    ...(endpoint !== undefined && { endpoint, forcePathStyle: true }),
    // By default, the SDK sends a checksum that R2 and other compatible servers refuse. DAS checks the SHA-256 of each object itself.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
  });
  return { client, sdk };
}
