import { join } from 'node:path';
import { formatBytes, formatShellWords } from '@das/kernel';
import { StartError, getInstallFolder, installCommand } from '@das/platform/basics';
import { type Pin, findPin, installPrograms, listArchives, sumBytes } from '@das/binary-installer';
import type { Context } from '../../context.js';
import { drawBar } from '../../core/progress.js';
import { ExitError, exitCodes } from '../../errors.js';
import { askUser } from '../confirm-loss.js';

/** Returns names of libs/launcher/binary-installer/lock.json as a list for a sentence. */
export const formatPrograms = (names: readonly string[]): string =>
  new Intl.ListFormat('en-GB').format(
    names.map((name) => name.replace('postgres-', 'Postgres ').replace('python', 'Python')),
  );

/**
 * Downloads programs, with a progress bar. Unless that `isAllowed`, asks on the terminal first.
 * @throws StartError; ExitError after an interrupt.
 */
export async function installMissing(
  context: Context,
  missing: readonly string[],
  { isAllowed }: { readonly isAllowed: boolean },
): Promise<void> {
  const { io } = context;
  const folder = getInstallFolder(io.env);
  const offered = missing.filter((name) => findPin(name) !== undefined);
  const others = missing.filter((name) => !offered.includes(name));
  // A node runs without bubblewrap, so its absence does not prevent the other downloads.
  if (offered.length === 0 || others.some((name) => name !== 'bubblewrap'))
    throw new StartError(
      `this machine lacks ${formatPrograms(others)}, and there is no such download for ${process.arch}`,
      {
        hint: `use the package manager of your system, or put links to the programs into ${join(folder, 'bin')}`,
      },
    );
  const pins = offered.flatMap((name) => findPin(name) ?? []);
  const names = formatPrograms(offered);
  const size = formatBytes(sumBytes(listArchives(pins)));
  if (!isAllowed && !(await agrees(context, `This machine lacks ${names}. Download ${size} into ${folder}? [Y/n]`)))
    throw new StartError(`this machine lacks ${names}; the line below downloads ${size}, and needs no root`, {
      hint:
        installCommand +
        (context.options.home === undefined ? '' : ` ${formatShellWords(['--home', context.options.home])}`),
    });
  context.note(`downloading ${names} (${size}) into ${folder} …`);
  await downloadWithBar(context, pins);
}

async function agrees(context: Context, question: string): Promise<boolean> {
  const answer = context.io.terminal && !context.io.piped ? await askUser(context, question) : undefined;
  return answer !== undefined && /^(?:y|yes)?$/i.test(answer.trim());
}

async function downloadWithBar({ io, showBar }: Context, pins: readonly Pin[]): Promise<void> {
  const abort = new AbortController();
  const stopListening = io.onInterrupt(() => abort.abort(new ExitError(exitCodes.cancelled)));
  let shownPercent = -1;
  const onProgress = (done: number, total: number): void => {
    const percent = Math.floor((100 * done) / total);
    if (percent !== shownPercent) showBar(` ${drawBar(done / total)}  ${formatBytes(done)} of ${formatBytes(total)}`);
    shownPercent = percent;
  };
  try {
    await installPrograms(pins, { env: io.env, signal: abort.signal, onProgress });
  } finally {
    showBar(undefined);
    stopListening();
  }
}
