/* The expected output of the programs in misbehaving-programs.ts. */

export const readValue = (stdout: string): unknown => JSON.parse(/^["[{].*/m.exec(stdout)?.[0] ?? '');
/** Returns the labels of the calls that have started more than once. */
export const listRepeated = (stdout: string): string[] =>
  (stdout.match(/^run .*/gm) ?? []).filter((label, index, all) => all.indexOf(label) !== index);

/** Most cases have the outcome of the call that meets the problem, and the outcome of a later call. */
export const inPool = {
  rejection: ['same worker', 'new worker'],
  handledRejection: ['same worker', 'same worker'],
  exception: ['same worker', 'new worker'],
  interval: ['same worker', 'same worker'],
  ownException: ['failed', 'new worker'],
  exit: ['failed', 'new worker'],
  exitDuringNextCall: ['same worker', 'new worker'],
  exitAfterCall: ['new worker'],
  tenant: ['none'],
  failedLoad: ['failed', 'none'],
  brokenModule: ['new worker'],
  slowLoad: ['none'],
  hang: ['failed', 'none', 'none', 'none'],
  spin: ['failed', 'none', 'none', 'none'],
};
