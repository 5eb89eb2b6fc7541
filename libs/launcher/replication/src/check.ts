/** What `das status` and `das doctor` need. The main entry point also loads the library for certificates, which is slow. */
export { findServerPrograms } from './programs.js';
export { checkServers } from './server-client.js';
