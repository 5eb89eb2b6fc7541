// Runs suites with their test framework. Each function writes the results, and resolves with a problem if the framework reports one.
import { basename, dirname, join } from 'node:path';
import { run } from 'node:test';
import { inspect } from 'node:util';
import { execute } from './execute.mjs';
import { formatFailure } from './failures.mjs';
import { findMissing, formatReason, otherTitle, root } from './needs.mjs';
import { startTimer, writeResult } from './results.mjs';
import { variants } from './suites.mjs';

/** Runs suites of one kind in one Jest process. `args` are further options of Jest. */
export async function runJest(suites, { args, timeout }) {
  const [{ project, variant }] = suites;
  // Only one shared cluster is alive at a time, and the files with a cluster of their own do not have to run next to it.
  const ordered = suites.toSorted((one, other) => (one.pool ?? '').localeCompare(other.pool ?? ''));
  const listFiles = (isIsolated) => ordered.filter((suite) => suite.isIsolated === isIsolated).map(({ file }) => file);
  const paths = [...(listFiles(false).length > 0 ? ['tools/test/entry.cjs'] : []), ...listFiles(true)];
  const config = ['-c', 'tools/test/queue.config.mjs'];
  const env = {
    ...process.env,
    DAS_TEST_PROJECT: project,
    DAS_TEST_FILES: JSON.stringify(listFiles(false)),
    ...(variant && { ...variants[variant], DAS_TEST_VARIANT: `@${variant}` }),
  };
  const all = [...config, '--runInBand', '--ci', '--verbose=false', ...args, '--runTestsByPath', ...paths];
  return (await execute(process.execPath, ['node_modules/jest/bin/jest.js', ...all], { env, timeout })).problem;
}

const toReason = (skip) => (typeof skip === 'string' ? skip.replace(/^test name does not.*/, otherTitle) : '');

/** Runs a file with the test runner of Node.js. */
export async function runNodeTest([{ name, file }], { args, timeout }) {
  const stop = startTimer();
  const result = { name, passed: 0, failures: [], skips: [] };
  const testNamePatterns = args.includes('-t') ? [args[args.indexOf('-t') + 1]] : undefined;
  let stderr = '';
  for await (const { type, data } of run({ files: [join(root, file)], timeout, testNamePatterns })) {
    if (type === 'test:stderr') stderr += data.message;
    if (type === 'test:pass' && (data.skip ?? data.todo)) result.skips.push(toReason(data.skip));
    else if (type === 'test:pass' && data.details.type !== 'suite') result.passed += 1;
    const error = type === 'test:fail' ? data.details.error : undefined;
    if (error && error.failureType !== 'subtestsFailed')
      result.failures.push(formatFailure(`${name} › ${data.name}`, `${inspect(error.cause ?? error)}\n${stderr}`));
  }
  return report({ ...result, seconds: stop() });
}

/** Runs a file with `unittest` of Python. */
export async function runUnittest([{ name, file }], { timeout }) {
  const missing = findMissing(['python']);
  if (missing.length > 0) return report({ name, passed: 0, failures: [], skips: [formatReason(missing)] });
  const stop = startTimer();
  const env = { ...process.env, PYTHONPATH: join(root, 'sdk/python/src') };
  const options = { cwd: join(root, dirname(file)), env, stdio: ['ignore', 'pipe', 'pipe'], timeout };
  const { problem, output } = await execute('python3', ['-B', '-m', 'unittest', '-v', basename(file, '.py')], options);
  const skips = [...output.matchAll(/\.\.\. skipped '(.*)'$/gm)].map(([, reason]) => reason);
  const texts = problem === undefined ? [] : output.split(/^={70}$/m);
  const failures = (texts.length > 1 ? texts.slice(1) : texts).map((text) =>
    formatFailure(name, `${text}\n${problem}`),
  );
  const passed = Math.max(Number(/^Ran (\d+) test/m.exec(output)?.[1] ?? 0) - failures.length - skips.length, 0);
  return report({ name, passed, failures, skips, seconds: stop() });
}

function report(result) {
  writeResult(result);
  const { name, passed, failures, skips } = result;
  console.error(
    [...failures, `${name}: ${passed} passed, ${failures.length} failed, ${skips.length} skipped`].join('\n'),
  );
  return failures.length > 0 ? 'tests failed' : undefined;
}
