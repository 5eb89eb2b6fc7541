// `node tools/test/download.mjs NEED…` provides needs with the downloads of `das`, which work without root. It needs the build.
import { findPin, installPrograms } from '../../libs/launcher/binary-installer/dist/index.js';
import { readCached } from './download-cache.mjs';
import { downloads, findMissing, installFolder, mirroredArchives, programEnv, systemPrograms } from './needs.mjs';

async function fillMirror() {
  console.error('downloading the packages for the mirror of the tests …');
  for (const archive of mirroredArchives) await readCached(archive, programEnv.DAS_TEST_DOWNLOADS);
}

async function install({ pins: wanted, folder }) {
  console.error(`downloading ${wanted.map(({ id }) => id).join(', ')} …`);
  const env = { ...process.env, DAS_PROGRAMS_DIR: folder };
  await installPrograms(wanted, { env }).catch(({ message }) => console.error(message));
}

const missing = findMissing(process.argv.slice(2));
const pins = missing.flatMap((name) => (name in downloads && findPin(downloads[name][0])) || []);
if (pins.length > 0) await install({ pins, folder: installFolder });
if (missing.includes('system-programs')) await install(systemPrograms);
if (missing.includes('mirror')) await fillMirror().catch(({ message }) => console.error(message));
