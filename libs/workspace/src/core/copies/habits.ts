import { filePathCharsMax } from '@das/contracts';
import { getName } from '../path-names.js';

/** Stands for the stem of an item. No path contains it. */
const stemMark = '\0';
const habitsMax = 32;
const guessesMax = 4_096;
const outputFoldersMax = 2;
const fewItems = 16;
/** A stem begins and ends at one of these characters, or at an end of a name. */
const boundary = /[._-]/g;
const boundariesMax = 8;

const isValid = (path: string): boolean => path.length <= filePathCharsMax && !/\/\.{0,2}(\/|$)/.test(path);
const getStem = (path: string): string => getName(path).replace(/(?<=.)\.[^.]*$/, '');

/** The paths of work that earlier parts have used. Their items derive names from their stems, so `7.jpg` leads to `out/7.png`. */
export class Habits {
  /** Whether items have read the files that they name. */
  readsItems = false;
  /** The latest folders whose access control list an item has needed, which it does to create a file. */
  outputFolders: readonly string[] = [];
  /** Items can be any texts, and asking for thousands of them would cost the submitter more than it saves. */
  #namesFiles = false;
  readonly #patterns = new Set<string>();

  /** Returns a function that learns from each path that the part with these items uses. */
  watch(items: readonly string[]): (path: string) => void {
    const [named, stems] = [new Set(items), new Set(items.map(getStem))];
    return (path) => {
      if (named.has(path)) return void (this.#namesFiles = true);
      const pattern = toPattern(path, stems);
      this.#patterns.delete(pattern);
      // Temporary files have new names each time, and must not keep the others out.
      if (this.#patterns.add(pattern).size > habitsMax) this.#patterns.delete(this.#patterns.values().next().value!);
    };
  }

  addOutputFolder(path: string): void {
    this.outputFolders = [...new Set([path, ...this.outputFolders])].slice(0, outputFoldersMax);
  }

  /** Returns the paths that a part with these items will probably use, in the order of its items. */
  foresee(items: readonly string[]): string[] {
    const patterns = [...this.#patterns];
    const derive = (item: string): string[] => patterns.map((one) => one.replaceAll(stemMark, () => getStem(item)));
    const areFiles = this.#namesFiles || items.length <= fewItems;
    const paths = items.slice(0, guessesMax).flatMap((item) => [...(areFiles ? [item] : []), ...derive(item)]);
    return [...new Set(paths)].filter(isValid).slice(0, guessesMax);
  }
}

/** Replaces the longest stem in the last name that has one. */
function toPattern(path: string, stems: ReadonlySet<string>): string {
  const names = path.split('/');
  for (let at = names.length - 1; at > 0; at -= 1) {
    const name = names[at]!;
    const cuts = [...name.matchAll(boundary)].slice(0, boundariesMax).map(({ index }) => index);
    const spans = [0, ...cuts.map((cut) => cut + 1)].flatMap((from) =>
      [...cuts, name.length].map((to) => ({ from, to })),
    );
    const fitting = spans.filter(({ from, to }) => from < to && stems.has(name.slice(from, to)));
    const [span] = fitting.sort((one, other) => other.to - other.from - (one.to - one.from));
    if (span !== undefined) return names.with(at, name.slice(0, span.from) + stemMark + name.slice(span.to)).join('/');
  }
  return path;
}
