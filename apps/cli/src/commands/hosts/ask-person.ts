/* Shows a prompt of ssh in the place where ssh itself would show it: see SSH_ASKPASS in ssh(1). */
import { execFile } from 'node:child_process';
import { closeSync } from 'node:fs';
import { promisify } from 'node:util';
import type { Caller, Listeners, Prompt } from '@das/ssh';
import type { Context } from '../../context.js';
import { toTerminalText } from '../../core/format.js';
import { askOnTerminal, openTerminal, runPromptExclusively } from '../../input/ask-terminal.js';
import type { ProcessIo } from '../../process-io.js';

/** Returns the command as the supervisor must know it, and the function that asks its person. */
export function describeCaller(context: Context, mayAsk = true): { caller: Caller; ask: Listeners['ask'] } {
  const { io } = context;
  const ask = mayAsk ? chooseWay(context) : undefined;
  const env = Object.fromEntries(
    Object.entries(io.env).flatMap(([name, is]) => (is === undefined ? [] : [[name, is]])),
  );
  return { caller: { env, cwd: io.cwd, canAsk: ask !== undefined }, ask };
}

function chooseWay({ io, say }: Context): Listeners['ask'] {
  const { SSH_ASKPASS: program, SSH_ASKPASS_REQUIRE: rule, DISPLAY, WAYLAND_DISPLAY } = io.env;
  const terminal = openTerminal();
  if (terminal !== undefined) closeSync(terminal);
  const mayRun = Boolean(DISPLAY || WAYLAND_DISPLAY) && rule !== 'never';
  if (program && (rule === 'force' || (mayRun && (rule === 'prefer' || terminal === undefined))))
    return (prompt, signal) => runAskpass(program, prompt, io, signal);
  if (terminal === undefined) return undefined;
  return async (prompt, signal) => {
    if (prompt.style === 'none') return void say(`${prompt.host}: ${prompt.text}`);
    return runPromptExclusively(io, async () => (signal.aborted ? undefined : showPrompt(prompt, signal)));
  };
}

async function runAskpass(program: string, { text, style }: Prompt, { env }: ProcessIo, signal: AbortSignal) {
  const run = promisify(execFile)(program, [text], { env: { ...env, SSH_ASKPASS_PROMPT: style }, signal });
  return run.then(
    ({ stdout }) => stdout.split(/[\r\n]/)[0],
    () => undefined,
  );
}

/** Returns undefined after Ctrl-C or Ctrl-D, and if the prompt is withdrawn. */
function showPrompt({ host, text, style }: Prompt, signal: AbortSignal): Promise<string | undefined> {
  // ssh does not mark its question about a host key. A wrong conclusion only hides the word "yes".
  const isShown = style === 'confirm' || /^The authenticity of host|^Please type 'yes'/.test(text);
  // A host chooses the text of some prompts, and could imitate the prompt of another host.
  const question = toTerminalText(style === 'confirm' ? `${text} (yes/no) ` : text).replaceAll(/^/gm, `[${host}] `);
  return askOnTerminal(question, isShown, signal);
}
