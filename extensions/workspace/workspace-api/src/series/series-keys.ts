import { type ItemKeys, hasFiles, normalizeItem, shorten } from '@das/app-job-splitter/extension';
import type { FileItem, JobSpec } from '@das/contracts';

/** `find` and globs spell the same file with and without `./`. A command that is not safe to repeat must not get both. */
const toCommandKey = (json: string): string =>
  shorten(json.includes('"./') ? json.replaceAll(/(?<=^"|[[,:]")(?:\.\/)+(?![/"])/g, '') : json);

/** For a job of a series. A command gets only texts, and can have changed its file. So neither the type nor the state of the file counts. */
export function createSeriesKeys(spec: JobSpec): ItemKeys {
  const { perLine, blocks } = spec.command?.values ?? {};
  if (spec.command === undefined || blocks !== undefined) return (text) => [shorten(normalizeItem(spec, text))];
  if (hasFiles(spec)) return (text) => [toCommandKey(JSON.stringify((JSON.parse(text) as FileItem).path))];
  if (typeof perLine === 'number')
    return (text) =>
      splitGroup(text, perLine).map((line) => toCommandKey(JSON.stringify(perLine === 1 ? line[0] : line)));
  return (text) => {
    if (text.startsWith('"')) return [toCommandKey(text.includes('\\') ? JSON.stringify(JSON.parse(text)) : text)];
    return [toCommandKey(/^[[{]/.test(text) ? normalizeItem(spec, text) : `"${text}"`)];
  };
}

/** Returns the values of each line of a group. */
export function splitGroup(text: string, perLine: number): unknown[][] {
  const values = [JSON.parse(text) as unknown].flat();
  const lines = Math.max(1, Math.ceil(values.length / perLine));
  return Array.from({ length: lines }, (_, at) => values.slice(at * perLine, (at + 1) * perLine));
}
