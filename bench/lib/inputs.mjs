// Writes the input files of the benchmarks.
import { mkdir, readFile, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

const corpus = join(import.meta.dirname, '../../examples/word-count/corpus');

/** Number of files in the word count. Their results have about 11 MB. */
export const textCount = 2_785;

/**
 * Creates a folder with `count` texts, and with the total of each word in `counts.json`. Each text repeats a passage of the example's
 * corpus. As in real folders, most texts are short and a few are very long. Every call writes the same texts.
 */
export async function writeTexts(folder, count) {
  const repeats = 5;
  const names = (await readdir(corpus)).sort();
  const speeches = await Promise.all(names.map((name) => readFile(join(corpus, name), 'utf8')));
  const all = speeches.join('\n').replaceAll(/[^ -~\n]/g, ' ');
  const totals = new Map();
  await mkdir(folder);
  for (let n = 0; n < count; n += 1) {
    // The multiples of the golden ratio are spread evenly, so the lengths follow a Pareto distribution.
    const length = Math.round(2_500 / Math.sqrt(((n + 1) * 0.618_033_988_75) % 1));
    const start = (n * 104_729) % (all.length - length);
    const passage = `${all.slice(start, start + length)}\n`;
    await writeFile(join(folder, `${n}.txt`), passage.repeat(repeats));
    for (const word of passage.toLowerCase().match(/[a-z]+/g)) totals.set(word, (totals.get(word) ?? 0) + repeats);
  }
  await writeFile(join(folder, 'counts.json'), JSON.stringify(Object.fromEntries(totals)));
}
