import type { FieldFlag } from './core/cli-errors.js';
import { formatErrorAsJson, formatErrorAsText } from './errors.js';

/** How a command presents what it has to say: as text for people, or as JSON for programs. A command chooses once. */
export interface Form {
  /** Only for commands that read other data for programs, such as all rows instead of the first ones. */
  readonly isJson: boolean;
  /** Returns the lines for one fact. Programs get `value`, or nothing if it is undefined. People get `lines`. */
  format(value: unknown, ...lines: string[]): string[];
  /** `own` names the flags for the fields of this command. Returns no line for an error that was already reported. */
  formatError(thrown: unknown, own?: readonly FieldFlag[]): string[];
}

const textForm: Form = { isJson: false, format: (_, ...lines) => lines, formatError: formatErrorAsText };

const jsonForm: Form = {
  isJson: true,
  format: (value) => (value === undefined ? [] : [JSON.stringify(value)]),
  formatError: formatErrorAsJson,
};

export const chooseForm = ({ json }: { readonly json?: boolean | undefined }): Form => (json ? jsonForm : textForm);
