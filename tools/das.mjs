// The `das` command of a clone: installs and builds what is missing, then runs the command line.
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { prepare } from './prepare.mjs';

/** Returns the folder `.das` in this folder or in the nearest parent folder that has one. */
const findHome = (folder) =>
  existsSync(join(folder, '.das')) || dirname(folder) === folder ? join(folder, '.das') : findHome(dirname(folder));

const { values } = parseArgs({ options: { home: { type: 'string' } }, strict: false });
const home = String(values.home ?? (process.env.DAS_HOME || findHome(process.cwd())));
// Only the first start installs programs. Later starts use the settings that the home has saved, which can name other programs or servers.
const isFirstUp = process.argv[2] === 'up' && !existsSync(join(home, 'home.json'));
const isFirstJoin = process.argv[2] === 'join' && !existsSync(join(home, 'hosts'));
await prepare({
  nats: isFirstUp && !process.env.DAS_NATS_URL,
  postgres: isFirstUp && !process.env.DAS_DATABASE_URL,
  python: isFirstUp || isFirstJoin,
});
process.env.DAS_NODE_PROGRAM ??= fileURLToPath(new URL('../dist/node.js', import.meta.url));
// `das up --detach` starts the program in `argv[1]` again, in the background. The bundle needs no preparation.
process.argv[1] = fileURLToPath(new URL('../dist/das.js', import.meta.url));
await import('../dist/das.js');
