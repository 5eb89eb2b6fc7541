// The global setup of Jest. It gives `npx jest` the same variables and the same temporary folder as `npm test`.
import { Scratch, dropCertificates } from './scratch.mjs';

/** An assignment to `process.env` would not change the real variables, which `os.tmpdir()` reads. */
function replaceEnv(env) {
  for (const name of Object.keys(process.env)) delete process.env[name];
  Object.assign(process.env, env);
}

export default function openRun() {
  // A test has started this Jest, and the run of that test cleans up.
  if (process.env.DAS_TEST_RUN) return;
  const original = { ...process.env };
  const scratch = new Scratch({ env: { DAS_TEST_SEED: original.DAS_TEST_SEED ?? '1' } });
  replaceEnv(scratch.env);
  dropCertificates();
  globalThis.closeTestRun = () => {
    // With `--watch`, the next run begins in this process.
    replaceEnv(original);
    return scratch.close();
  };
}
