import { readWithFailover } from '@das/api-client';
import { alignToLines } from '../core/whole-lines.js';

/** Like {@link readWithFailover}, for a response that is printed. Each piece except the last one consists of whole lines. */
export const readWholeLines: typeof readWithFailover = (...given) => alignToLines(readWithFailover(...given));
