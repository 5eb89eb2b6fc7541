export {
  type Bundle,
  type InputFile,
  createBundle,
  toInvalidCodeFault,
  packChunks,
  packMagic,
  sha256,
} from './bundle.js';
export { type BundleFile, InvalidBundleError, countBytes, formatManifest, parseManifest } from './core/manifest.js';
export { chooseEntry } from './core/entry.js';
export { parseRequirements, requirementsFile } from './core/requirements.js';
export { findCaseConflicts } from './core/paths.js';
export { readUploadedArchive } from './archive/uploaded-archive.js';
export { escapeTarNames } from './archive/tar-names.js';
export { archiveHeadBytes, findArchiveKind, readArchive } from './archive/read-archive.js';
export { type FoundFile, listFolder } from './folder/read-folder.js';
export { type LocalBundle, readBundle } from './folder/read-bundle.js';
export { listPack, unpack } from './unpack.js';
export { defaultRules, ignoreFile } from './folder/rules.js';
export { BundleCache, type BundleCacheOptions, type BundleLease, type FetchPack } from './cache/bundle-cache.js';
export { type CacheOptions, FolderCache, type MakeFolder } from './cache/folder-cache.js';
export { type PackedFile, cutFromPack } from './file-pack.js';
export { type BuiltPack, PackBuilder } from './pack-builder.js';
export { hashFile, readChunks, readFileChunks } from './hash-file.js';
export { decodeExactly, decodeFileName, encodeExactly, isOutside } from './file-name.js';
export { decodeSource } from './source-text.js';
