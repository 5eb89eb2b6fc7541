/** Thrown if an input cannot be read as items. The message describes the problem, and `hint` the solution. */
export class InputError extends Error {
  constructor(
    message: string,
    readonly details: { readonly expected?: string; readonly hint?: string; readonly line?: number } = {},
  ) {
    super(message);
    this.name = 'InputError';
  }
}

/** Returns the error for a `skipRows` that leaves nothing of a table. A job without items would hide the mistake. */
export const createSkipError = (name: string, skipRows: number): InputError =>
  new InputError(`${name} has no rows below row ${skipRows}`, {
    hint: 'use --set skip-rows with the number of rows above the table',
  });
