/* Decides whether a job in place may keep the results of an earlier one. What an item has read is unknown, so every change counts. */
import type { Variables } from '@das/contracts';
import { type JobNote, describeCode, toSortedJson } from './proof.js';

/** The size, `mtime` and `ctime` of files, by their absolute paths. Null marks a file that does not count, such as an input. */
export type Stamps = Readonly<Record<string, string | null>>;

/** The files as they were when a job ended. */
export interface Snapshot {
  /** Omitted if the client has only seen the end of a command. */
  readonly stamps?: Stamps | undefined;
  /** Whether `das retry` has items to run. */
  readonly isUnfinished: boolean;
  /** Whether a file of `--files` has changed while an unfinished job ran. Its item then looks new, although it may have ended. */
  readonly hasEditedItems?: boolean | undefined;
}

/** A file that is not as it was. */
export interface Change {
  readonly path: string;
  readonly kind: 'has changed' | 'is missing' | 'is new';
}

/** A shorter job that has succeeded is cheap to repeat, so it does not pay for a snapshot. */
const worthSavingMs = 5_000;

/** These variables differ between two logins, terminals or commands of one person, and do not configure programs. */
const ofSession = new RegExp(
  `^(${[
    '_|OLDPWD|PWD|SHLVL|PS[0-4]|PROMPT_COMMAND|DIRENV_\\w+|(STARSHIP|ATUIN)_\\w+',
    '(SSH|DBUS|SLURM|DAS)_\\w+|TRACEPARENT|XDG_(RUNTIME_DIR|SESSION_\\w+|SEAT|VTNR|ACTIVATION_TOKEN)|MOTD_SHOWN|KRB5CCNAME',
    '(WAYLAND_)?DISPLAY|XAUTHORITY|SESSION_MANAGER|DESKTOP_STARTUP_ID|INVOCATION_ID|JOURNAL_STREAM|SYSTEMD_EXEC_PID',
    '(COLOR)?TERM|TERMCAP|COLUMNS|LINES|GPG_TTY|WINDOW(ID)?|STY|TMUX(_PANE)?|ZELLIJ\\w*|WSL_INTEROP',
    '(TERM|LC_TERMINAL|GNOME_TERMINAL|VTE|KONSOLE|KITTY|ALACRITTY|WEZTERM|GHOSTTY|TILIX|TERMINATOR|ITERM|WT|VSCODE)_\\w+',
  ].join('|')})$`,
);

/** Returns a text that is equal for environments that differ only in their session. It contains secrets, so only its digest is stored. */
export const describeVariables = (variables: Variables): string =>
  toSortedJson(Object.fromEntries(Object.entries(variables).filter(([name]) => !ofSession.test(name))));

const describeWork = ({ cluster, user, folder, codeFolder, code, params }: JobNote): string =>
  toSortedJson([cluster, user, folder, codeFolder, describeCode(code), params]);

/** Returns whether two jobs have the same cluster, user, folder, code, parameters and variables. */
export const isSameWork = (one: JobNote, other: JobNote): boolean =>
  describeWork(one) === describeWork(other) && one.resumable?.variables === other.resumable?.variables;

/** Returns the newest accepted job that does the same work as `next`, or why there is none. */
export function findEarlierJob<Note extends JobNote>(
  notes: readonly Note[],
  next: JobNote,
): (Note & { readonly job: string }) | string {
  const similar = notes
    .filter((note): note is Note & { job: string } => note.job !== undefined && note.resumable !== undefined)
    .filter((note) => describeWork(note) === describeWork(next))
    .sort((one, other) => (other.resumable?.submittedAt ?? 0) - (one.resumable?.submittedAt ?? 0));
  if (similar[0] === undefined) return 'no earlier job in this folder has the same code and parameters';
  return (
    similar.find((note) => isSameWork(note, next)) ??
    `the environment variables differ from those of job ${similar[0].job}`
  );
}

/** Returns a file that differs, or undefined. A changed file comes first, because it is the most probable cause of the others. */
export function findChange(before: Stamps, now: Stamps): Change | undefined {
  const paths = Object.keys({ ...before, ...now }).filter(
    (path) => before[path] !== now[path] && before[path] !== null && now[path] !== null,
  );
  const changes = paths.sort().map((path): Change => {
    if (before[path] === undefined) return { path, kind: 'is new' };
    return { path, kind: now[path] === undefined ? 'is missing' : 'has changed' };
  });
  return changes.find(({ kind }) => kind === 'has changed') ?? changes[0];
}

/** Returns whether the client saves a snapshot for a job that has ended. `continues`: it has `--resume`, or is a retry. */
export const needsSnapshot = (job: { continues: boolean; isUnfinished: boolean; elapsedMs: number }): boolean =>
  job.continues || job.isUnfinished || job.elapsedMs >= worthSavingMs;
