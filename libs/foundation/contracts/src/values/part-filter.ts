/* This file imports no schemas, so that the web page can use it. */

/**
 * Returns whether a part contains the item `wanted`, counted from 1, or has an ID that starts with `wanted`. So `map:5-6` also matches the
 * retry `map:5-6~1`.
 */
export function matchesPart(id: string, wanted: string): boolean {
  const text = wanted.trim();
  if (!/^\d+$/.test(text)) return id.startsWith(text);
  const [, from, to] = /^map:(\d+)-(\d+)/.exec(id) ?? [];
  return from !== undefined && Number(text) > Number(from) && Number(text) <= Number(to);
}
