export { checkResult } from './checks.js';
export { checkEffects, listInterrupted } from './effects.js';
export { checkSeries } from './series.js';
