/** Returns one value for each key. The last value of a key takes the position of its first one. */
export const removeDuplicates = <T>(values: readonly T[], getKey: (value: T) => unknown): T[] => [
  ...new Map(values.map((value) => [getKey(value), value])).values(),
];
