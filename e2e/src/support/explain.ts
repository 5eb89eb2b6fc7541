import type { Cluster } from '@das/supervisor';
import { explainFailures } from '@das/testing/run';
import { readLines } from './processes.js';

const linesMax = 12;
const lineCharsMax = 300;
/** A failure shows so many of the last commands. */
const commandsMax = 3;

function formatEnd(title: string, lines: readonly string[]): string {
  const end = lines.slice(-linesMax).map((line) => `  ${line.slice(0, lineCharsMax)}`);
  return [`${title}:`, ...end].join('\n');
}

/**
 * Adds the end of the nodes' logs to failures. Call the returned function before the logs are deleted. They then still explain the current
 * test, which reports its failure only after it has stopped its cluster.
 */
export function explainByLogs({ nodes }: Cluster): () => void {
  const read = (): string =>
    nodes.map(({ name, state, logFile }) => formatEnd(`log of ${name} (${state})`, readLines(logFile))).join('\n');
  let explain = read;
  explainFailures(() => explain());
  return () => {
    const text = read();
    const test = expect.getState().currentTestName;
    explain = () => (expect.getState().currentTestName === test ? text : '');
  };
}

let commandCount = 0;

/** Adds the end of a command's standard error to failures, until further commands have started. */
export function explainByCommand(words: readonly string[], readStderr: () => string): void {
  const number = ++commandCount;
  const title = `stderr of ${words.join(' ').replaceAll('\n', '; ').slice(-lineCharsMax)}`;
  explainFailures(() => {
    const stderr = number > commandCount - commandsMax ? readStderr().trimEnd() : '';
    return stderr && formatEnd(title, stderr.split('\n'));
  });
}
