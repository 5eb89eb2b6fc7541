export { checkHomeHasNoData, checkServerMachine, bootstrapServers, saveServerSecrets } from './bootstrap-servers.js';
export { removeServer } from './remove-server.js';
export { ServerMachine } from './server-machine.js';
