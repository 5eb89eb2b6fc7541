import { type OpenPart, limits } from '@das/contracts';

/** Items that a client has just added to an open job. */
export interface AddedItems {
  readonly from: number;
  readonly to: number;
  readonly bytes?: number | undefined;
  /** The items, if they are small. */
  readonly lines?: string | undefined;
  /** Set if the store has already assigned the items to a node. */
  readonly part?: OpenPart | undefined;
}

/** Maximum number of items whose text the leader keeps for a job. */
const keptLinesMax = 256;

/** The size of the items of a job, and the text of the newest ones. Executors then need not read that text from the store. */
export class JobInput {
  bytesPerItem = 0;
  lines: { readonly from: number; readonly texts: readonly string[] } = { from: 0, texts: [] };

  /** Records items that directly follow the known ones. The items before `cut` belong to parts, so their text is forgotten. */
  add({ from, to, bytes = 0, lines: text = '' }: AddedItems, cut: number): void {
    // While earlier items wait, the larger size counts, so that no part gets too many bytes.
    this.bytesPerItem = Math.max(bytes && bytes / (to - from), cut < from ? this.bytesPerItem : 0);
    const lines = text.split('\n').slice(0, -1);
    if (lines.length !== to - from) return;
    const known = this.lines.from + this.lines.texts.length === from ? this.lines.texts : [];
    const waiting = Math.min(known.length, keptLinesMax, from - cut);
    this.lines = { from: from - waiting, texts: [...known.slice(known.length - waiting), ...lines] };
  }

  /** Returns the items [from, to) as lines. Returns undefined unless all of them are known, and they fit into a message. */
  selectLines(from: number, to: number): string | undefined {
    const { lines } = this;
    if (from < lines.from || to > lines.from + lines.texts.length) return undefined;
    const text = `${lines.texts.slice(from - lines.from, to - lines.from).join('\n')}\n`;
    return text.length <= limits.inlineCharsMax ? text : undefined;
  }
}
