export { listInconsistencies } from './self-check.js';
