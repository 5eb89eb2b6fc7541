/** Groups a list by a key, in the order in which the keys first occur. Node.js 20 lacks `Map.groupBy`. */
export function groupBy(list, toKey) {
  const groups = new Map();
  for (const entry of list) groups.set(toKey(entry), [...(groups.get(toKey(entry)) ?? []), entry]);
  return groups;
}

export const sumOf = (list, toNumber) => list.reduce((sum, entry) => sum + toNumber(entry), 0);
