import type { CommandSpec, Functions, InspectedParams, Language } from '@das/contracts';
import type { FieldUse } from '@das/contracts/parallel';
import type { EffectiveLimits } from '../core/effective-limits.js';

/** A script as the user submitted it. */
export interface ScriptText {
  readonly language: Language;
  readonly filename: string;
  /** The source text. */
  readonly text: string;
  /** For an inspection without a sandbox: the real folder of the script, whose modules can define its functions. */
  readonly codeFolder?: string | undefined;
}

/** The only places that the items of a command can change (ADR 30). Paths that do not exist are skipped. */
export interface WriteConfinement {
  /** The version of Landlock to use. */
  readonly version: number;
  /** Folders and files. */
  readonly writable: readonly string[];
  /** Items can write to the files at or below these paths, but neither create nor delete one. */
  readonly devices: readonly string[];
}

/** The real folder and the variables that a job brings with it, in place of those of a sandbox. */
export interface OwnEnvironment {
  /** The worker is remote. A part of a command then ends only after all processes of its items, because they can still write. */
  readonly isRemote?: boolean | undefined;
  /** The host uses its own programs. A command that lacks one fails, whatever its exit code is. */
  readonly mayLackPrograms?: boolean | undefined;
  /** For a command on a host that uses its own programs. */
  readonly confinement?: WriteConfinement | undefined;
  /** The signals that the submitter ignores. Node.js resets them in a shell too, so its worker does not read this field. */
  readonly ignoredSignals?: readonly number[] | undefined;
  /** The working directory. */
  readonly folder: string;
  /** The real folder of the script or program. Omitted for other commands, and for a bundle. */
  readonly codeFolder?: string | undefined;
  /** The load fails if it has read a module of the user that has changed after this time (ms since 1970). */
  readonly codeAt?: number | undefined;
  /** Replaces `sys.path`. */
  readonly modulePath?: readonly string[] | undefined;
  /** For a command: its complete environment. A script has got its variables at the start of its interpreter. */
  readonly variables?: Readonly<Record<string, string>> | undefined;
}

/** A script and the job that uses it. */
export interface ScriptJob extends ScriptText {
  /** The first job of the worker, like `context`. Each part replaces both. */
  readonly job: string;
  readonly context?: Readonly<Record<string, unknown>> | undefined;
  readonly node: string;
  /**
   * For a bundle: the folder where the worker finds the files of the bundle, including `filename`. The folder is read-only, and exists
   * until the worker has ended. Omitted if the script is a single file.
   */
  readonly folder?: string | undefined;
  /** The folder with the packages that were installed for the job. */
  readonly packages?: string | undefined;
  /** If the items of the job are files: the folder where the worker finds the file of item N as `N/<base name>`. */
  readonly files?: string | undefined;
  /** The folder for the files that the script writes, if the job returns them. Each item uses the subfolder with its number. */
  readonly output?: string | undefined;
  /** If set, an item fails with this hint instead of leaving a file in its working directory, which would be lost. */
  readonly filesHint?: string | undefined;
  readonly params: Readonly<Record<string, unknown>>;
  /** Variables that the worker sets before it loads the script. They travel over its channel, so no other process sees them. */
  readonly env?: Readonly<Record<string, string>> | undefined;
  /** Omitted for a sandbox job. */
  readonly ownEnvironment?: OwnEnvironment | undefined;
  /** Replaces the umask of the worker, with which new files are private. */
  readonly umask?: number | undefined;
  /** If true, an item whose result contains NaN or infinite numbers fails. By default, these numbers are replaced by null. */
  readonly strictJson?: boolean | undefined;
  /**
   * The original JSON text of `params`, for languages with unlimited integers. Set only if `params` contains integers that JavaScript had
   * to round.
   */
  readonly exactParams?: string | undefined;
  /** Describes how to run the text if the text is a command. */
  readonly command?: CommandSpec | undefined;
  /** The fields of the items that the command uses as placeholders. */
  readonly fields?: readonly string[] | undefined;
  /** The limits of the job. Omitted if only the limits of the node apply. */
  readonly limits?: EffectiveLimits | undefined;
}

export interface ScriptSyntaxError {
  /** The file with the error. Omitted if the error is in the script itself, and not in another file of the bundle. */
  readonly file?: string | undefined;
  readonly line: number;
  readonly column: number;
  readonly text: string;
  readonly message: string;
}
export interface Inspection {
  readonly functions?: Functions | undefined;
  readonly fault?: ScriptSyntaxError | undefined;
  /** The value of the script's constant `PARAMS`, and the line that defines it. */
  readonly params?: InspectedParams | undefined;
  /** Messages for the user about valid code that possibly does not do what the user expects. */
  readonly notes?: readonly string[] | undefined;
  /** For shell text: its names in braces. */
  readonly fieldUses?: readonly FieldUse[] | undefined;
}
