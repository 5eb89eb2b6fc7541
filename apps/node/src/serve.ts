// `nx serve SERVICE` runs this program. It starts one service as a node would, with its extensions, but without a supervisor.
import 'reflect-metadata';
import { exitCodes, runMain, serviceNames } from '@das/platform';
import { loadService } from './composition.js';

const name = serviceNames.find((known) => known === process.argv[2]);
if (name === undefined) {
  process.stderr.write(`name the service to start, which is one of: ${serviceNames.join(', ')}\n`);
  process.exit(exitCodes.config);
}
await runMain(await loadService(name));
