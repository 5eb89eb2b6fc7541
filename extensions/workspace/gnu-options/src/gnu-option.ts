/* The options of GNU parallel. The table in `gnu-options.ts` says what each one means for `das run` (ADR 24). */
import type { ItemOptions } from './item-options.js';

/** The files that the transfer options name. The paths can have placeholders. */
export interface TransferFiles {
  readonly inputs?: readonly string[];
  readonly outputs?: readonly string[];
  /** The item is an input too. A later `-I` can still change its placeholder. */
  readonly sendsItem?: boolean | undefined;
}

/** The settings that only GNU options make. Their values are as the person typed them. */
export interface GnuSettings {
  readonly itemOptions?: ItemOptions | undefined;
  readonly transferFiles?: TransferFiles | undefined;
  /** Text with placeholders that precedes each line of output. */
  readonly tagString?: string | undefined;
  readonly verbose?: boolean | undefined;
  /** Like `verbose`, but on standard error. */
  readonly traces?: boolean | undefined;
  readonly keepsOrder?: boolean | undefined;
  readonly joblog?: string | undefined;
  readonly resultsDir?: string | undefined;
  /** Set if an item is a group of lines: the number of lists from which its values come in turn. */
  readonly groupedLists?: number | undefined;
  readonly bar?: boolean;
  readonly lineBuffer?: boolean | undefined;
  readonly resumeFailed?: boolean;
}

/** The effect of one GNU option. If several of them make the same setting, the last one wins. */
export interface Translation extends GnuSettings {
  /** Flags of `das run`. A value is attached, as in `--rate=1/s`. */
  readonly flags?: readonly string[];
  /** A remark for the person. Equal notes are printed once. */
  readonly note?: string;
}

/** What is known about the word after a flag. */
export interface NextWord {
  /** Undefined at the end of the line, and before another flag or `:::`. */
  readonly text: string | undefined;
  /** True if the word begins with a program, and names no file. */
  readonly isCommand: boolean;
}

interface Names {
  /** The flags, separated by spaces. The page for users shows the first one. Long flags also work without their inner hyphens. */
  readonly names: string;
  /** The name of the value, such as `FILE`. `[TEXT]` is optional, and `[N]` is an optional number. */
  readonly value?: string;
  /** For a flag that `das run` has too: returns whether it is used as in GNU parallel. Without this function, the GNU option always wins. */
  readonly isMeant?: (next: NextWord) => boolean;
}

export interface AcceptedGnuOption extends Names {
  /** One sentence of Markdown for the page for users of GNU parallel. */
  readonly meaning: string;
  /** `value` is empty if there is none. `before` has the settings of the earlier options. @throws UsageError for an invalid value. */
  readonly translate: (value: string, before: GnuSettings) => Translation;
}

export interface RefusedGnuOption extends Names {
  /** The way that works here. */
  readonly hint: string;
}

export type GnuOption = AcceptedGnuOption | RefusedGnuOption;
