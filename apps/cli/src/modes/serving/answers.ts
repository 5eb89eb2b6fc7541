import type { FileReply, RelayedRequest } from '@das/contracts';
import { FileService } from '@das/workspace';
import { formatCopyNote } from './copy-notes.js';
import type { ServedJob } from './served-job.js';

/** Passes the requests of nodes to the file service, and prints its notes. The service opens at the first request, which most jobs never get. */
export class Answers {
  #service: Promise<FileService> | undefined;

  constructor(private readonly served: ServedJob) {}

  /** Never rejects. */
  async answer({ node, attempt, request }: RelayedRequest): Promise<FileReply> {
    if (!this.served.isTrusted) return { answer: 'refused', refusal: { kind: 'untrusted' } };
    try {
      const service = await (this.#service ??= this.#open());
      return await service.answer({ node, attempt, request });
    } catch (error) {
      const detail = (error as NodeJS.ErrnoException).code ?? 'EIO';
      return { answer: 'refused', refusal: { kind: 'submitterDisk', detail } };
    }
  }

  /** Deletes the changes that no node has applied. @throws file system errors. */
  async close(): Promise<void> {
    await (await this.#service?.catch(() => undefined))?.close();
  }

  #open(): Promise<FileService> {
    const { proof, proofs, client, note } = this.served;
    const onEvent = (event: Parameters<typeof formatCopyNote>[0]): void => note(formatCopyNote(event, proofs.home));
    return FileService.open(proof, { proofs, clock: client.clock, onEvent });
  }
}
