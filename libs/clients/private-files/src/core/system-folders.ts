/** The folders in which everyone creates temporary files. */
export const temporaryFolders: readonly string[] = ['/tmp', '/var/tmp'];

/** Returns the folder of the operating system that contains a path. */
export const findSystemFolder = (path: string): string | undefined =>
  /^\/(usr|s?bin|lib(x?\d+)?|opt|nix|snap|var\/(lib|cache)|etc)(?=\/|$)/.exec(path)?.[0];
