export { crashReplay } from './crash-replay.js';
