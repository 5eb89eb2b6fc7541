export { shellVariables, toFunctionName } from './named-variables.js';
export type { Identity, Range, Step } from './replay-steps.js';
