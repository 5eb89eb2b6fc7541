export { checkResult } from './checks.js';
export { checkEffects, listInterrupted } from './effects.js';
