import { tryOr } from '@das/kernel';
import { type WorkspaceManifest, type GrantFolder, type StoredItem, JobWords, mayLeave } from '@das/local-workspaces';
import { readProject } from './read-path-rules.js';

/** The first items are always stored, because a resubmission can have another command. */
const unexaminedMax = 256;
/** Longer texts grant nothing. */
const charsMax = { word: 4_096, item: 128 * 1_024 };
/** Matches a JSON string. The group is set for a key. */
const jsonString = /"[^"\\]*(?:\\.[^"\\]*)*"(\s*:)?/g;

const listTexts = (json: string): string[] =>
  [...json.matchAll(jsonString)].flatMap(([text, key]) => (key ? [] : tryOr(() => JSON.parse(text) as string, '')));

/**
 * Stores the items that can name a path outside the project, before the cluster gets them. It examines no file, so a million files of the
 * project cost little time and no space. The file service resolves them when a node needs them. All methods throw file system errors.
 */
export class ItemPaths {
  #count = 0;
  #needsAll: boolean | undefined;

  constructor(
    private readonly job: WorkspaceManifest,
    private readonly grants: GrantFolder,
  ) {}

  /** Adds texts that count as words: the values of a function's items, and the paths of `--files`. */
  addWords(texts: readonly string[]): void {
    this.#store(texts.filter((text) => text.length <= charsMax.word && this.#isNeeded(text)));
  }

  /** Adds the JSON texts of the next items. */
  addItems(items: readonly string[]): void {
    if (this.job.code.command === undefined)
      return this.addWords(items.filter((json) => json.includes('"') && this.#isNeeded(json)).flatMap(listTexts));
    const kept: StoredItem[] = [];
    for (const json of items)
      if ((++this.#count <= unexaminedMax || this.#isNeeded(json)) && json.length <= charsMax.item)
        kept.push([this.#count, json]);
    this.#store(kept);
  }

  #isNeeded(text: string): boolean {
    this.#needsAll ??= readProject(this.job) === undefined || new JobWords(this.job).leadsOutside;
    return this.#needsAll || mayLeave(text);
  }

  #store(items: readonly StoredItem[]): void {
    if (items.length > 0) this.grants.append('items', items);
  }
}
