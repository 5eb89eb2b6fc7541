import type { TransferOptions } from '@das/remote-execution';
import type { GnuSettings } from '../core/gnu-options/gnu-option.js';
import { spellItem } from '../core/syntax/placeholders.js';

/** The flags that permit hosts to use their own programs (ADR 138). */
export interface TransferFlags extends Pick<GnuSettings, 'transferFiles' | 'itemOptions'> {
  readonly hostPrograms?: boolean | undefined;
}

/** Returns undefined if hosts must run the programs of this machine. */
export function planTransfer({
  hostPrograms,
  transferFiles,
  itemOptions = {},
}: TransferFlags): TransferOptions | undefined {
  if (hostPrograms !== true && transferFiles === undefined) return undefined;
  const { inputs = [], outputs = [], sendsItem = false } = transferFiles ?? {};
  return {
    when: hostPrograms === true ? 'always' : 'withoutMount',
    inputs: sendsItem ? [spellItem(itemOptions), ...inputs] : inputs,
    outputs,
  };
}

/** A retry keeps the permission and the files of its job. It can only add `--host-programs`. */
export const inheritTransfer = (
  earlier: TransferOptions | undefined,
  given: TransferOptions | undefined,
): TransferOptions | undefined => (earlier && given ? { ...earlier, when: given.when } : (earlier ?? given));
