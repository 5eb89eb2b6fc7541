/** Work that a person can do in two ways: serially in the shell, or with `das`. All texts of commands are bash. */
export interface Task {
  readonly title: string;
  /** The texts of files, by their path in the home. The commands run in the folder `project`. */
  readonly files?: Readonly<Record<string, string>>;
  /** Creates the rest of the home and the project. */
  readonly setup?: string;
  /** Prepares the shell before {@link serial} and {@link das}, like the person's `.bashrc`. */
  readonly profile?: string;
  readonly serial: string;
  /** The same work with `das`. It has no flag for files, programs or variables. */
  readonly das: string;
  /** Matches the output of {@link serial}. Otherwise a broken task would pass, because both ways fail alike. */
  readonly prints: RegExp;
  /** The exit code of {@link serial}. @default 0 */
  readonly code?: number;
}
