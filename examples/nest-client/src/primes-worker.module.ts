import { Injectable, Module } from '@nestjs/common';
import { countPrimes } from './count-primes.js';

export const blockSize = 100_000;

/** An ordinary provider. A job calls its method once for each block. */
@Injectable()
export class Primes {
  count(block: number): number {
    return countPrimes(block, { blockSize });
  }
}

/** The module that each worker starts. */
@Module({ providers: [Primes] })
export class PrimesWorkerModule {}
