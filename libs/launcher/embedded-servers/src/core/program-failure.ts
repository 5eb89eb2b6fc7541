import { startLimitMs } from '@das/kernel';

/** The error of `execFile`. `killed` means that its time limit has passed. */
export interface ProgramFailure {
  readonly message: string;
  readonly code?: number | string | null;
  readonly signal?: string | null;
  readonly killed?: boolean;
  readonly stdout?: string;
  readonly stderr?: string;
}

/** Returns how a program of a start has ended, with its errors or its last output. The message of Node.js only says "Command failed". */
export function explainProgramFailure(failure: ProgramFailure): string {
  const { message, code, signal, killed, stdout = '', stderr = '' } = failure;
  if (typeof code === 'string') return message;
  const exit = signal ? `it was killed by ${signal}` : `it exited with code ${code}`;
  const end = killed ? `it did not end within ${startLimitMs / 1_000} s` : exit;
  const output = stderr.trim() || stdout.trim().split('\n').at(-1);
  return output ? `${end}: ${output}` : end;
}
