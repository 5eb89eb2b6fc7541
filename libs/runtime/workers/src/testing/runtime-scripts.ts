import type { Language } from '@das/contracts';

/** The scripts that every runtime supports, because they use only `map`. */
export interface FilterScripts {
  readonly language: Language;
  readonly filename: string;
  /**
   * `map` returns the item. In languages with functions, the script also has a `gather` that returns all results, and a `main` that returns
   * the parameters.
   */
  readonly identity: string;
}

/** The scripts for the contract tests of `map`. They are written in the language of each runtime, and behave in the same way. */
export interface MapScripts extends FilterScripts {
  /** `map` prints "says äöü <item>" and returns 0. */
  readonly prints: string;
  /** Always raises an exception. */
  readonly raises: string;
  /**
   * `map` returns a special result for each item. 0: NaN. 1: a value that is not JSON. 2: a value with 100,000 levels. 3: a lone surrogate.
   * 4: a string of 17 MiB. 5: a string of 2 MiB.
   */
  readonly oddResults: string;
  readonly generator: string;
  readonly asynchronous: string;
  /** Closes its standard output, and then returns the item. */
  readonly closesStdout: string;
  /** At item 1, starts two child processes that do not exit by themselves. Returns the item. */
  readonly forks: string;
  /** Ignores SIGTERM and never returns. */
  readonly ignoresTerm: string;
  /** Runs until `das.cancelled()` returns true, and then exits with code 7. */
  readonly endsWhenCancelled: string;
  /** Sends SIGTERM to its own process, and then returns whether it is cancelled. */
  readonly getsTerm: string;
  /** Prints about 8 MB at each item. */
  readonly floods: string;
  /** `map` never returns, and reports progress continuously. */
  readonly reportsProgress: string;
}

/** The scripts for the contract tests that the runtime of every script language passes. */
export interface RuntimeScripts extends MapScripts {
  /** A part of the message with which the language reports a lack of memory. */
  readonly memoryWords: string;
  /** The source line of {@link raisesAt3} that raises the exception. */
  readonly raisingLine: string;
  /** Raises "bad item" for item 3, and returns other items. */
  readonly raisesAt3: string;
  /** Raises `das.Fail` for item 0, `das.Retry` with a delay of 30 s for item 1, and `das.Retry` without a delay for item 2. */
  readonly choosesRetries: string;
  /** Exits with code 3 at item 3. Each item takes 60 ms, so that the results of earlier items are already sent. */
  readonly exitsAt3: string;
  /**
   * At item 3, calls the exit function of the language with code 3, for example `process.exit(3)`. Unlike in {@link exitsAt3}, the worker
   * can catch this.
   */
  readonly asksToExitAt3: string;
  /** The worker starts no item after such a call. */
  readonly endsAtExitRequest?: boolean;
  /** Requests more memory than any machine has at item 3. */
  readonly allocatesAt3: string;
  /** Fails during the import with "no such thing". */
  readonly failsImport: string;
  /** `split` yields the items 0 to params.count - 1, as {"n": params.sign × i}. */
  readonly splits: string;
  /** `split` yields 1, then waits for the lock "stock", and then yields 2. */
  readonly splitsSlowly: string;
  /** `split` returns a value that is not a list of items, selected by `params.kind`: `text`, `bytes` or `mapping`. */
  readonly splitsWrongly: string;
  /** Counts words: `map` yields (word, 1), and `combine` and `reduce` add the values. */
  readonly wordCount: string;
  /** `map` yields (item, 1), and `combine` exits like {@link asksToExitAt3}. */
  readonly combineAsksToExit: string;
  /** `map` yields (item, 1), and `reduce` counts the values. */
  readonly keyed: string;
  /** Counts words like {@link wordCount}, but without `combine`. `gather` returns the keys. */
  readonly wordKeys: string;
  /**
   * `map` acquires the lock "stock" (TTL 5 s, wait 7 s) and returns its fencing token. `main` acquires the lock, renews it for 9 s, and
   * returns its fencing token.
   */
  readonly locks: string;
  /** Item 0 waits at most 50 ms for the lock "stock", and returns the exception. Other items return the fencing token. */
  readonly endsItsWait: string;
  /**
   * Requests locks that must be rejected, and returns each error. The requests: from another thread, from a forked process, for a lock that
   * the script already holds, with an invalid name, with an invalid timeout, and during the import.
   */
  readonly wrongLocks: string;
  /** For each item of {@link wrongLocks}: a text that the result of the item contains. */
  readonly refusedLocks: readonly string[];
  /** Has a syntax error in line 2. */
  readonly brokenSyntax: string;
  /** Defines an asynchronous `map`, imports `reduce` from another module, and assigns a function to `gather`. */
  readonly definesTwo: string;
  /** Computes PARAMS with other code of the script, instead of writing all values in it. */
  readonly computesParams: string;
}
