import { type FilePoll, type FileRequest, type RelayedRequest, formatPartId } from '@das/contracts';
import { parseJobId, parseNodeId } from '@das/kernel';

/** Returns a request of the first attempt of a part. */
export const createRelayed = (
  id: string,
  node = 'lab-2',
  request: FileRequest = { ask: 'stat', paths: ['/'] },
): RelayedRequest => ({
  id,
  node: parseNodeId(node),
  attempt: { job: parseJobId('j-1'), generation: 1, part: formatPartId('map', 0, 2, 0), attempt: 1 },
  request,
});

/** Returns the body of a poll that does not wait. */
export const createPoll = (more: Partial<FilePoll> = {}): FilePoll => ({
  replies: [],
  working: [],
  waits: false,
  isFirst: false,
  ...more,
});
