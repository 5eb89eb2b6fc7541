/** Returns whether two names differ in only one character, or only in the order of two neighboring characters. */
export function isSimilar(one: string, other: string): boolean {
  const a = one.toLowerCase();
  const b = other.toLowerCase();
  const start = [...a].findIndex((letter, i) => letter !== b[i]);
  if (start < 0) return b.length - a.length <= 1;
  const restA = a.slice(start);
  const restB = b.slice(start);
  const isExchanged = restA[0] === restB[1] && restA[1] === restB[0] && restA.slice(2) === restB.slice(2);
  return isExchanged || restA.slice(1) === restB.slice(1) || restA.slice(1) === restB || restA === restB.slice(1);
}
