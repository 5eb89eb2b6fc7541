/* Shows a prompt of ssh in the place where ssh itself would show it: see SSH_ASKPASS in ssh(1). */
import { execFile } from 'node:child_process';
import { closeSync, openSync, writeSync } from 'node:fs';
import { createInterface } from 'node:readline/promises';
import { Writable } from 'node:stream';
import { ReadStream } from 'node:tty';
import { promisify } from 'node:util';
import { tryOr } from '@das/kernel';
import type { Caller, Listeners, Prompt } from '@das/ssh';
import type { Context } from '../../context.js';
import { toTerminalText } from '../../core/format.js';
import type { ProcessIo } from '../../process-io.js';

/** Standard input may carry items, so prompts use the terminal of the process. */
const openTerminal = (): number | undefined => tryOr(() => openSync('/dev/tty', 'r+'), undefined);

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
    const resume = io.holdOutput?.();
    return askOnTerminal(prompt, signal).finally(resume);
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
async function askOnTerminal({ host, text, style }: Prompt, signal: AbortSignal): Promise<string | undefined> {
  const [reading, writing] = [openTerminal(), openTerminal()];
  if (reading === undefined || writing === undefined) return undefined;
  const print = (output: string | Buffer): void => void tryOr(() => writeSync(writing, Buffer.from(output)), 0);
  // ssh does not mark its question about a host key. A wrong conclusion only hides the word "yes".
  const isShown = style === 'confirm' || /^The authenticity of host|^Please type 'yes'/.test(text);
  const input = new ReadStream(reading);
  // In raw mode, readline does the echo, and here it goes nowhere.
  const nowhere = new Writable({ write: (_chunk, _encoding, done) => done() });
  const lines = createInterface({ input, output: nowhere, terminal: !isShown, historySize: 0, signal });
  lines.on('SIGINT', () => (lines.close(), process.kill(process.pid, 'SIGINT'))).on('error', () => lines.close());
  // A host chooses the text of some prompts, and could imitate the prompt of another host.
  print(toTerminalText(style === 'confirm' ? `${text} (yes/no) ` : text).replaceAll(/^/gm, `[${host}] `));
  const answer = await new Promise<string | undefined>((resolve) => {
    lines.once('line', resolve).once('close', () => resolve(undefined));
  });
  lines.close();
  input.destroy();
  if (!isShown || answer === undefined) print('\n');
  closeSync(writing);
  return answer;
}
