/** The entry point for `das doctor`. In the bundle, the main entry point shares a file with the program of a node, and would start it. */
export { loadCommonConfig } from './common-config.js';
export { measureMqttRequest } from './service/connect-mqtt.js';
