import { type ErrorCode, type Fault, readObjectPage } from '@das/contracts';
import { type DirectPages, ObjectClient } from '@das/objects';
import type { ServiceContext } from '@das/platform';
import type { StoreClient } from '@das/store-client';
import { NodeIncompatibleError } from '@das/workers';

/**
 * Maximum time for which an attempt waits for the object storage, by the code of the fault (ms). After REQUEST_TIMEOUT, the attempt waits
 * longer, because the storage may only be busy.
 */
const waitMs: Partial<Record<ErrorCode, number>> = { OBJECTS_UNAVAILABLE: 2_000, REQUEST_TIMEOUT: 20_000 };

/**
 * Returns a client that reads the code and the input files of attempts. While the database is unavailable, each request waits. If only the
 * object storage is unavailable, a request throws NodeIncompatibleError after {@link waitMs}, so that other jobs can use the slot.
 */
export function connectForInput(
  { clock, createId }: Pick<ServiceContext, 'clock' | 'createId'>,
  store: StoreClient,
  signal: AbortSignal,
  direct?: DirectPages,
): ObjectClient {
  // Time of the first failed request since the last successful one. All requests share this time, so that they give up together.
  let failingSince: number | undefined;
  return new ObjectClient(
    async (operation, body, raw) => {
      const isRead = operation.name === readObjectPage.name;
      const endIfAway = ({ code, message }: Fault): void => {
        if (!isRead || waitMs[code] === undefined) return;
        failingSince ??= clock.monotonic();
        if (clock.monotonic() - failingSince < waitMs[code]) return;
        throw new NodeIncompatibleError(
          'OBJECTS_UNAVAILABLE',
          message,
          'the job continues when the storage is available again',
        );
      };
      const reply = await store.askUntilReply(operation, body, signal, raw, endIfAway);
      if (isRead) failingSince = undefined;
      return reply;
    },
    createId,
    direct,
  );
}
