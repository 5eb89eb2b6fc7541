export { type FileUse, type TestedFile, isCredential, searchedBytesMax } from './credentials.js';
export { searchPathVariables, sharedInHome, sourceInSettings } from './home-places.js';
export { findSystemFolder, temporaryFolders } from './system-folders.js';
