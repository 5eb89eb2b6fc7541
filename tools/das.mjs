// The `das` command of a clone: installs and builds what is missing, then runs the command line.
import { existsSync } from 'node:fs';
import { homedir, hostname } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { prepare } from './prepare.mjs';

const defaultHome = join(process.env.XDG_STATE_HOME || join(homedir(), '.local', 'state'), 'das', hostname());

/** Returns the folder `.das` in this folder or in the nearest parent folder that has one. Otherwise returns the default home. */
function findHome(folder) {
  if (existsSync(join(folder, '.das'))) return join(folder, '.das');
  return dirname(folder) === folder ? defaultHome : findHome(dirname(folder));
}

const options = /** @type {const} */ ({ home: { type: 'string' }, url: { type: 'string' } });
const { values, positionals } = parseArgs({ options, strict: false });
const [command = ''] = positionals;
const home = String(values.home ?? (process.env.DAS_HOME || findHome(process.cwd())));
const hasJoined = existsSync(join(home, 'hosts'));
const mayStartCluster =
  ['run', 'exec', 'sync', 'open'].includes(command) &&
  !(values.url ?? process.env.DAS_URL) &&
  !hasJoined &&
  !values.help;
// Only the first start installs programs. Later starts use the settings that the home has saved, which can name other programs or servers.
const isFirstUp = (command === 'up' || mayStartCluster) && !existsSync(join(home, 'home.json'));
const isFirstJoin = command === 'join' && !hasJoined;
await prepare({
  nats: isFirstUp && !process.env.DAS_NATS_URL,
  postgres: isFirstUp && !process.env.DAS_DATABASE_URL,
  python: isFirstUp || isFirstJoin,
});
process.env.DAS_NODE_PROGRAM ??= fileURLToPath(new URL('../dist/node.js', import.meta.url));
// `das up --detach` starts the program in `argv[1]` again, in the background. The bundle needs no preparation.
process.argv[1] = fileURLToPath(new URL('../dist/das.js', import.meta.url));
await import('../dist/das.js');
