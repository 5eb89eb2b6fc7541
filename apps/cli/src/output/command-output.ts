import { type ClusterClient, readWithFailover } from '@das/api-client';
import { type OutputStream, api, outputFramesType, outputStreams, parseFrames } from '@das/contracts';

/** Writes bytes to standard output or standard error. */
export type WriteStream = (stream: OutputStream, bytes: Uint8Array) => Promise<void>;

/** Copies the output of a command that runs once. With `follow`, continues until the command has ended. Reads from any available node. */
export async function copyCommandOutput(
  client: ClusterClient,
  job: string,
  { follow, signal }: { readonly follow: boolean; readonly signal?: AbortSignal },
  write: WriteStream,
): Promise<void> {
  const options = { headers: { accept: outputFramesType }, signal };
  let left: Uint8Array = new Uint8Array();
  for await (const bytes of readWithFailover(client, api.getOutput, { job, follow }, options)) {
    const { frames, rest } = parseFrames(left.length === 0 ? bytes : Buffer.concat([left, bytes]));
    left = rest;
    for (const { stream, data } of frames) await write(stream, data);
  }
}

/**
 * Adds a prefix to each line, so that the output of several commands can be distinguished. Each stream is divided into lines separately.
 */
export function prefixLines(prefix: string, write: WriteStream): { write: WriteStream; end(): Promise<void> } {
  const unfinished: Record<OutputStream, string> = { stdout: '', stderr: '' };
  // The encoding latin1 keeps every byte unchanged, even if the output has another encoding.
  const writeLines = (stream: OutputStream, lines: readonly string[]): Promise<void> =>
    write(stream, Buffer.from(lines.map((line) => `${prefix}${line}\n`).join(''), 'latin1'));
  return {
    write: async (stream, bytes) => {
      const lines = `${unfinished[stream]}${Buffer.from(bytes).toString('latin1')}`.split('\n');
      unfinished[stream] = lines.pop() ?? '';
      if (lines.length > 0) await writeLines(stream, lines);
    },
    end: async () => {
      for (const stream of outputStreams) if (unfinished[stream] !== '') await writeLines(stream, [unfinished[stream]]);
    },
  };
}
