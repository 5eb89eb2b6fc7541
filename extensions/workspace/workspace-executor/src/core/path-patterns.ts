import { filePathCharsMax } from '@das/contracts/file-protocol';
import { getName } from '@das/kernel';

/** Stands for the stem of an item. No path contains it. */
const stemMark = '\0';
const patternsMax = 32;
const predictionsMax = 2_048;
/** A stem begins and ends at one of these characters, or at an end of a name. */
const boundary = /[._-]/g;
const boundariesMax = 8;

const isValid = (path: string): boolean => path.length <= filePathCharsMax && !/\/\.{0,2}(\/|$)/.test(path);
const getStem = (path: string): string => getName(path).replace(/(?<=.)\.[^.]*$/, '');

/** The paths of work that earlier parts have used. Their items derive names from their stems, so `7.jpg` leads to `out/7.png`. */
export class PathPatterns {
  readonly #patterns = new Set<string>();

  /** Returns a function that learns from each path that the part with these items uses. */
  watch(items: readonly string[]): (path: string) => void {
    const named = new Set(items);
    const stems = new Set(items.map(getStem));
    return (path) => {
      if (named.has(path)) return;
      const pattern = toPattern(path, stems);
      this.#patterns.delete(pattern);
      // Temporary files have new names each time, and must not keep the others out.
      if (this.#patterns.add(pattern).size > patternsMax) this.#patterns.delete(this.#patterns.values().next().value!);
    };
  }

  /** Returns the paths that these items will probably derive, in the order of the items. */
  predict(items: readonly string[]): string[] {
    const patterns = [...this.#patterns];
    const derive = (item: string): string[] => patterns.map((one) => one.replaceAll(stemMark, () => getStem(item)));
    return [...new Set(items.slice(0, predictionsMax).flatMap(derive))].filter(isValid).slice(0, predictionsMax);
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
