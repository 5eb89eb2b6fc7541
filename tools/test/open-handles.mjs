// The global teardown of Jest. Jest waits forever if a test leaves a socket or a child process open, and `--forceExit` would hide it.

/** Time for Jest to write its reports and exit (ms). */
const exitMs = 15_000;

/** If the process does not exit by itself after the tests, names the open handles and ends it. The exit code stays that of the tests. */
export default function reportOpenHandles({ rootDir, watch, watchAll }) {
  if (watch || watchAll) return;
  setTimeout(() => {
    console.error(`The tests of ${rootDir} left handles open: ${process.getActiveResourcesInfo().join(', ')}.`);
    console.error('Run them with --detectOpenHandles to find the test.');
    process.exit();
  }, exitMs).unref();
}
