/* Shows the hints and the questions of a file service to the person who has submitted its job (ADR 29). */
import process from 'node:process';
import { api } from '@das/contracts';
import type { Clock } from '@das/kernel';
import { sleep } from '@das/platform/basics';
import type { AccessAnswer, AccessQuestion, Submitter } from '@das/file-service';
import {
  answerWaitMs,
  formatAccessPrompt,
  formatAccessQuestion,
  parseAccessAnswer,
} from '../../core/access-question.js';
import { describeAccess } from '../../core/status/cause-lines.js';
import { askOnTerminal, runPromptExclusively } from '../../input/ask-terminal.js';
import { discardKeys, findForegroundSession, printLegibly } from '../../input/foreground-terminal.js';
import type { ProcessIo } from '../../process-io.js';
import { type QuestionTerminal, type ServedJob, takeLock } from './served-job.js';

/** A key that comes sooner after a question was meant for something else, such as a forged question before it (ms). */
const readingMs = 750;

/** Returns undefined for a detached job, which has no reader, and for `das exec`, which ends with its first refusal. */
export function createSubmitter(served: ServedJob): Submitter | undefined {
  const { manifest, terminal, note } = served;
  if (manifest.isDetached === true || manifest.code.command?.once === true) return undefined;
  return {
    showHint: (needed) => {
      const { message, annotations } = describeAccess(needed, served.manifests.home);
      note(message, annotations);
    },
    ask: terminal && ((question) => askAccess(served, terminal, question)),
  };
}

async function askAccess(
  served: ServedJob,
  terminal: QuestionTerminal,
  question: AccessQuestion,
): Promise<AccessAnswer> {
  const { io, withdrawn } = terminal;
  const { clock } = served.client;
  const stop = new AbortController();
  const abort = (): void => stop.abort();
  const signal = AbortSignal.any([withdrawn, stop.signal]);
  const cancels = [clock.callAfter(answerWaitMs, abort), io.onInterrupt(abort)];
  // After Ctrl-Z and `bg`, a read would stop the process.
  process.on('SIGCONT', abort);
  try {
    const mayAsk = await hasWholeInput(served, signal);
    const line = mayAsk ? await runPromptExclusively(io, () => readAnswer(io, clock, question, signal)) : undefined;
    return line === undefined && withdrawn.aborted ? 'withdrawn' : parseAccessAnswer(line);
  } finally {
    process.off('SIGCONT', abort);
    for (const cancel of cancels) cancel();
  }
}

/** Further items could come from the terminal, also through a pipe. They would also wait for the output, which a question delays. */
async function hasWholeInput({ client, job }: ServedJob, signal: AbortSignal): Promise<boolean> {
  const view = await client.call(api.getJob, { job }, { signal }).catch(() => undefined);
  return view !== undefined && (view.open === undefined || view.items.final);
}

async function readAnswer(
  io: ProcessIo,
  clock: Clock,
  question: AccessQuestion,
  signal: AbortSignal,
): Promise<string | undefined> {
  const findSession = (): string | undefined => (signal.aborted ? undefined : findForegroundSession(io));
  const session = findSession();
  // Under `make -j`, another command could otherwise get the answer to this question.
  const unlock = session === undefined ? undefined : await takeLock(`das-question-${session}`);
  if (unlock === undefined) return undefined;
  try {
    printLegibly(formatAccessQuestion(question));
    await sleep(clock, readingMs, signal);
    if (findSession() === undefined) return undefined;
    if (discardKeys()) printLegibly('Your earlier input was discarded. Your shell will not get it.');
    return await askOnTerminal(formatAccessPrompt(question), true, signal);
  } finally {
    unlock();
  }
}
