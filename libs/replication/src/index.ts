export { checkHomeHasNoData, checkServerMachine, foundServers, saveServerSecrets } from './found.js';
export { removeServer } from './remove-server.js';
export { ServerMachine } from './server-machine.js';
