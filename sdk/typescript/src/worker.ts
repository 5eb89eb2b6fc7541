/**
 * The part of this package that runs in the workers of a pool. The packer bundles it into the text of pool/worker-script.ts, so the nodes
 * need nothing of this package. It must not import a package other than devalue.
 */
export { loadProviders } from './nest/worker.js';
export { toTarget } from './pool/targets.js';
export { createMap } from './pool/worker.js';
