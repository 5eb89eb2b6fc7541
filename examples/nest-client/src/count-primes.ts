/** Counts the primes in the block with this number. Over NATS, the nodes get only the source of this function, so it uses nothing outside its body. */
export function countPrimes(block: number, { blockSize }: { blockSize: number }): number {
  let count = 0;
  for (let n = Math.max(2, block * blockSize); n < (block + 1) * blockSize; n++) {
    let divisor = 2;
    while (divisor * divisor <= n && n % divisor !== 0) divisor++;
    if (divisor * divisor > n) count++;
  }
  return count;
}
