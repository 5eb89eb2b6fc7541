export const sumOf = (list, toNumber) => list.reduce((sum, entry) => sum + toNumber(entry), 0);
