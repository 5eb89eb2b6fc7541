import { InputSummary } from '@das/input';
import { SystemClock } from '@das/platform';
import type { Block } from '../submission/block-builder.js';
import { type CutOptions, cutInput } from '../submission/input/cut-input.js';

/** Divides an upload of one file into blocks. */
export function cutFile(
  bytes: AsyncIterable<Uint8Array>,
  options: Partial<CutOptions> & { readonly name?: string } = {},
): AsyncIterable<readonly Block[]> {
  async function* files() {
    yield { name: options.name ?? 'x', bytes };
  }
  const defaults = {
    format: 'ndjson',
    readsLines: false,
    summary: new InputSummary(),
    clock: new SystemClock(),
  } as const;
  return cutInput(files(), { ...defaults, ...options });
}
