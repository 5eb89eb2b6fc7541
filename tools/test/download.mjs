// `node tools/test/download.mjs NEED…` provides needs with the downloads of `das`, which work without root. It needs the build.
import { readCached } from '../programs/cache.mjs';
import { findMissing, mirroredArchives, programEnv } from './needs.mjs';

async function fillMirror() {
  console.error('downloading the packages for the mirror of the tests …');
  for (const archive of mirroredArchives) await readCached(archive, programEnv.DAS_TEST_DOWNLOADS);
}

const missing = findMissing(process.argv.slice(2));
if (missing.includes('mirror')) await fillMirror().catch(({ message }) => console.error(message));
