export * from './core/index.js';
export { credentialPlaces, namesCredentialPlace } from './core/credentials.js';
export { isEnvironmentName } from './core/environment-files.js';
export {
  cachePlaces,
  downloadPlaces,
  logPlaces,
  parsePlaces,
  settingPlaces,
  softwarePlaces,
} from './core/home-places.js';
export { hasSecretName, isOwnerOnly } from './core/unnamed-files.js';
export { findCredentials, isCredentialFile, locateInHome, readStart } from './find-credentials.js';
export { installationMarkers, listNearEnvironmentFiles, searchEnvironmentFiles } from './find-environment-files.js';
export { findLinkedFiles, toInodeKey } from './linked-files.js';
export { LinkResolver, resolveLinks } from './resolve-links.js';
export { tryRead } from './try-read.js';
