export { createManifest } from './manifests.js';
