import type { Context, GlobalOptions } from '../context.js';
import { UsageError } from '../core/parse.js';

/** The option of every command that calls {@link confirmLoss}. */
export const yesOption = ['--yes', 'do not ask before data or access is lost'] as const;

export interface ConfirmOptions extends GlobalOptions {
  readonly yes?: boolean;
}

/**
 * Resolves if the user accepts a loss, with `--yes` or on a terminal. `loss` says what the command would destroy, with names and numbers.
 * Call it before the first change.
 * @throws UsageError with the same text otherwise.
 */
export async function confirmLoss(context: Context<ConfirmOptions>, loss: string): Promise<void> {
  const { io, options } = context;
  if (options.yes === true) return;
  const answer = io.terminal && !io.piped ? await askUser(context, `${loss}. Continue? [y/N]`) : undefined;
  if (answer === undefined)
    throw new UsageError(loss, { hint: 'nothing was changed; to confirm, repeat the command with --yes' });
  if (!/^y(es)?$/i.test(answer.trim())) throw new UsageError('not confirmed, so nothing was changed');
}

/** Returns undefined after Ctrl-C, and at the end of the input. */
export async function askUser({ io, say }: Context, question: string): Promise<string | undefined> {
  const lines = (await import('node:readline')).createInterface({ input: io.stdin });
  const stopListening = io.onInterrupt(() => lines.close());
  say(question);
  try {
    for await (const line of lines) return line;
    return undefined;
  } finally {
    stopListening();
    lines.close();
  }
}
