// `nx serve SERVICE` runs this program. It starts one service as a node would, with its extensions, but without a supervisor.
import 'reflect-metadata';
import { type ServiceName, runMain } from '@das/platform';
import { loadService } from './composition.js';

await runMain(await loadService(process.argv[2] as ServiceName));
