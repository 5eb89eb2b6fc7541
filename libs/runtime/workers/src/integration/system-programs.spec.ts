// @tier release
// @needs system-python
import { needs } from '@das/testing/run';
import { type Limited, plainCommand, shellAt3, startLimitedWorker } from '../testing/limited.js';

/** Java reads its settings through links from /usr to /etc, and ignores TMPDIR. */
const java = `echo 'class H { public static void main(String[] a) throws Exception {
  java.io.File.createTempFile("das", null); System.exit(java.util.UUID.randomUUID().version() - 4); } }' > H.java && java H.java`;
/** ImageMagick finds its fonts through the settings of fontconfig. */
const text = `convert -font DejaVu-Sans label:DAS text.png 2> errors; ! grep . errors >&2`;
const oneThread = '[ "$OMP_NUM_THREADS$MKL_NUM_THREADS$POLARS_MAX_THREADS$RAYON_NUM_THREADS$GOMAXPROCS" = 11111 ]';
const oneCore = '/usr/bin/python3 -c "import joblib; assert joblib.cpu_count() == 1"';

describe.each(['bwrap', 'landlock'] as const)('programs of the distribution (%s)', (how) => {
  needs('java', 'imagemagick', 'fonts', 'scikit-learn');
  let jobs: Limited;
  beforeAll(async () => {
    jobs = await startLimitedWorker(how);
  });
  afterAll(() => jobs?.close());

  it.each([
    ['Java runs', java],
    ['ImageMagick draws text', text],
    ['numerical libraries get one thread', oneThread],
    ['joblib sees one core', oneCore],
  ])(
    '%s',
    async (_, act) => {
      const { failures, lines } = await jobs.ran(shellAt3(`${act} || exit 1`), {}, plainCommand);
      expect({ failures, lines: lines.length }).toEqual({ failures: [], lines: 6 });
    },
    60_000,
  );
});
