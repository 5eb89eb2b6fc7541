import { useQuery } from '@tanstack/react-query';
import { useEffect } from 'react';
import { client, queries } from '../api.js';

/** The page keeps this number of bytes from the end of a command's output. The download contains the complete output. */
const keptBytesMax = 256 * 1024;
/** Maximum number of bytes that one request reads. If a command writes faster, its output is read in several requests. */
const readBytesMax = 4 * 1024 * 1024;
const pollMs = 300;

export interface Output {
  readonly bytes: Uint8Array;
  /** Position of the next byte to read. */
  readonly next: number;
  /** True if the latest request read all output that was stored at that time. */
  readonly isComplete: boolean;
}

const nothing: Output = { bytes: new Uint8Array(), next: 0, isComplete: false };

/**
 * Reads the newest output of a command with short, repeated requests. An open stream for each node is not possible, because a browser keeps
 * at most six connections to one address.
 */
export function useOutput(job: string, isOpen: boolean, commands: number) {
  const queryKey = ['output', job];
  const query = useQuery({
    queryKey,
    queryFn: async ({ signal }) => {
      const before = queries.getQueryData<Output>(queryKey) ?? nothing;
      return readOutput(await client.open('GET /v1/jobs/{id}/output', { job, from: before.next }, { signal }), before);
    },
    refetchInterval: ({ state }) =>
      isOpen || state.data?.isComplete === false ? pollMs * Math.min(10, commands) : false,
    structuralSharing: false,
    staleTime: Infinity,
  });
  const { refetch } = query;
  // When the command has ended, the page reads once more, because the last output may have arrived after the latest request.
  useEffect(() => {
    if (!isOpen) void refetch();
  }, [isOpen, refetch]);
  return query;
}

async function readOutput(response: Response, before: Output): Promise<Output> {
  const reader = response.body?.getReader();
  let { bytes, next } = before;
  let isComplete = false;
  while (!isComplete && next - before.next < readBytesMax) {
    const chunk = await reader?.read();
    isComplete = chunk?.done ?? true;
    bytes = append(bytes, chunk?.value ?? new Uint8Array());
    next += chunk?.value?.length ?? 0;
  }
  await reader?.cancel();
  return { bytes, next, isComplete };
}

function append(bytes: Uint8Array, more: Uint8Array): Uint8Array {
  if (more.length === 0) return bytes;
  const all = new Uint8Array(bytes.length + more.length);
  all.set(bytes);
  all.set(more, bytes.length);
  return all.slice(-keptBytesMax);
}
