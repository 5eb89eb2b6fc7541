/** Whether the tests fail if HashiCorp's programs are missing. By default, the tests are skipped. */
const required = process.env['DAS_REQUIRE_INTEROP'] === '1';

type Describe = (name: string, tests: () => void) => void;

const printedReasons = new Set<string>();

function skipTests(reason: string, programs = 'HashiCorp memberlist and Serf'): Describe {
  if (!printedReasons.has(reason)) process.stdout.write(`the tests with ${programs} are skipped: ${reason}\n`);
  printedReasons.add(reason);
  return describe.skip;
}

function failing(reason: string): Describe {
  return (name) =>
    describe(name, () => {
      it('has all required programs', () => {
        throw new Error(reason);
      });
    });
}

/**
 * Returns the function that defines the tests. If no program is missing, this is `describe`. Otherwise, the function skips the tests and
 * prints a message. With `DAS_REQUIRE_INTEROP=1`, it makes the tests fail instead.
 */
export function unless(missing: string | undefined, programs?: string): Describe {
  if (missing === undefined) return describe;
  return required ? failing(missing) : skipTests(missing, programs);
}
