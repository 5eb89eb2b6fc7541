import type { CopyRefusal, FileChange, FileEntry, PathFacts } from '@das/contracts';

/** The names of a folder, or the name of the error with which the submitter could not list it. */
export type Listing = { readonly names: ReadonlyMap<string, PathFacts> } | { readonly error: string };

/** A block in the cache of the node, or the name of the error with which the submitter could not read it. */
export type Block = { readonly file: string } | { readonly error: string };

/**
 * The files of the submitter, as one view gets them. A method rejects after a refusal, or when the file service is unavailable. The view then
 * gives EIO to the program, and the source has already ended the part.
 */
export interface ViewSource {
  stat(path: string): Promise<PathFacts>;
  list(path: string): Promise<Listing>;
  /** Fetches the block with this index. The cache may delete its file later, so a view that finds no file retries. */
  fetch(path: string, entry: FileEntry, block: number): Promise<Block>;
  /** Is called before the program learns that its call has failed, so the part cannot commit even if the program ignores the error. */
  refuse(refusal: CopyRefusal): void;
}

/** A change of a part. */
export interface ViewChange {
  readonly change: FileChange;
  /** For a file: the path of its content on the node. It stays valid until the next part begins. */
  readonly content?: string | undefined;
  /** The part has read the old file at this path, or has kept some of its content. */
  readonly wasRead: boolean;
}

/** The writes of one part. */
export interface PartWrites {
  /** A folder precedes its content, and a folder is removed after its content. */
  readonly changes: readonly ViewChange[];
  /** The part has left new files in $TMPDIR. */
  readonly hasLeftFiles: boolean;
}

/** The root folder of one worker. */
export interface View {
  /** Forgets the answers about work folders, and the changes of the previous part. */
  beginPart(): Promise<void>;
  /** Calls `refuse` first if the changes cannot be returned, for example because a file is still open for writing. */
  endPart(): Promise<PartWrites>;
}
