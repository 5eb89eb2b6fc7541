import type { TransferOptions } from '@das/local-workspaces';
import type { GnuSettings } from '@das/gnu-options';
import { UsageError } from '../core/parse.js';
import { spellItem } from '../core/syntax/placeholders.js';
import type { MachineFlags } from './machines.js';

/** The flags that permit hosts to use their own programs (ADR 30). */
export interface TransferFlags
  extends Pick<GnuSettings, 'transferFiles' | 'itemOptions'>, Pick<MachineFlags, 'sshlogin' | 'sshloginfile'> {
  readonly hostPrograms?: boolean | undefined;
}

/** Returns undefined if hosts must run the programs of this machine. @throws UsageError. */
export function planTransfer(flags: TransferFlags): TransferOptions | undefined {
  const { hostPrograms, transferFiles, itemOptions = {}, sshlogin, sshloginfile } = flags;
  if (hostPrograms !== true && transferFiles === undefined) return undefined;
  const { inputs = [], outputs = [], sendsItem = false } = transferFiles ?? {};
  // Without hosts, GNU parallel ignores the transfer options.
  const hasHosts = (sshlogin ?? sshloginfile) !== undefined;
  if (hasHosts && transferFiles !== undefined) checkPlaces([...inputs, ...outputs], itemOptions.changesFolder);
  return {
    when: hostPrograms === true ? 'always' : 'withoutMount',
    inputs: sendsItem ? [spellItem(itemOptions), ...inputs] : inputs,
    outputs,
    ...(hasHosts && (sendsItem || inputs.length > 0) && { keepsInputs: true }),
  };
}

/** With these forms, GNU parallel gives a file another path on the host. Here it keeps its path, so the command would miss it. */
function checkPlaces(files: readonly string[], changesFolder = false): void {
  if (changesFolder)
    throw new UsageError(
      '--workdir cannot be combined with transfer options, because files keep their paths on a host',
      {
        field: '--workdir',
        hint: 'omit it, because hosts use a private folder and clean up; to work in a folder of your project, change to it first',
      },
    );
  const moved = files.find((file) => file.replace(/^[./]+/, '').includes('/./'));
  if (moved !== undefined)
    throw new UsageError(`a transfer option names ${moved}, but files keep their paths on a host, also after /./`, {
      hint: `write ${moved.replaceAll('/./', '/')}, both in the option and in the command`,
    });
}

/** A resubmission keeps the permission and the files of its job. It can only add `--host-programs`. */
export const inheritTransfer = (
  earlier: TransferOptions | undefined,
  given: TransferOptions | undefined,
): TransferOptions | undefined => (earlier && given ? { ...earlier, when: given.when } : (earlier ?? given));
