import type { Context } from '../../context.js';
import { formatShellWords } from '../../core/format.js';

/** Returns a command line of `das` for `home`. It has `--home` only if the user has given that option. */
export const formatHomeCommand = ({ options }: Context, home: string, ...words: readonly string[]): string =>
  formatShellWords(['das', ...(options.home === undefined ? [] : ['--home', home]), ...words]);
