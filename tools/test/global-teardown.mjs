// The global teardown of Jest.

/** Time for Jest to write its reports and exit (ms). */
const exitMs = 15_000;

/**
 * If the process does not exit by itself after the tests, names the open handles and ends it. The exit code stays that of the tests.
 * Jest waits forever if a test leaves a socket or a child process open, and `--forceExit` would hide it.
 */
function reportOpenHandles(rootDir) {
  setTimeout(() => {
    console.error(`The tests of ${rootDir} left handles open: ${process.getActiveResourcesInfo().join(', ')}.`);
    console.error('Run them with --detectOpenHandles to find the test.');
    process.exit();
  }, exitMs).unref();
}

/** @throws Error if the tests have left a process or a file behind. These are removed first. */
export default async function closeRun({ rootDir, watch, watchAll }) {
  const leftovers = (await globalThis.closeTestRun?.()) ?? [];
  if (leftovers.length > 0) throw new Error(leftovers.join('\n'));
  if (!watch && !watchAll) reportOpenHandles(rootDir);
}
