/** An item cannot read such a file either. */
const unreachable: ReadonlySet<string | undefined> = new Set(['ENOENT', 'EACCES', 'ENOTDIR', 'ELOOP', 'ENAMETOOLONG']);

/** Returns undefined if the path does not exist or is not accessible. @throws other file system errors. */
export function tryRead<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (unreachable.has((error as NodeJS.ErrnoException).code)) return undefined;
    throw error;
  }
}
