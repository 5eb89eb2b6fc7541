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
