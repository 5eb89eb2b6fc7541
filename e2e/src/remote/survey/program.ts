import type { Task } from '../../workspace/task.js';

/** An ordinary use of a program. Its settings are in the home, and change the output where the program permits this. */
export interface Program extends Pick<Task, 'title' | 'files' | 'setup' | 'profile' | 'prints'> {
  /** Names from tools/test/needs.mjs. */
  readonly needs: readonly string[];
  /** The file or folder with the settings, for the table. */
  readonly settings?: string;
  /** Shell text in which `{}` is `a` or `b`. */
  readonly command: string;
  /** A pattern for the paths of the project that differ between two serial runs. */
  readonly varying?: RegExp;
  /** The worst outcome that the test accepts. @default remote */
  readonly expected?: Outcome;
  /** Set if the task cannot run with `--host-programs`: a pattern for its error. */
  readonly failsOnHost?: RegExp;
  /** The folders of a host that the task needs with `--host-programs`, for `--write`. */
  readonly writesOnHost?: readonly string[];
}

/** Where a program has run, from the best outcome to the worst: remotely, remotely after one hint, or locally. */
export const outcomes = ['remote', 'hint', 'home'] as const;
export type Outcome = (typeof outcomes)[number];

/** Two small inputs. */
export const texts = { 'project/a.txt': 'pear\napple\n', 'project/b.txt': 'plum\nfig\nlime\n' };

/** The error for a command with an absolute path of the submitter, such as `~/.vimrc`. */
export const namesOwnPath = /an item names \S+, which would mean something else there/;
