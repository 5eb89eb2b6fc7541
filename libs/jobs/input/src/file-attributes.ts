/** Returns the attributes that a file keeps as an item. The mode is reduced to the executable bit, because inputs are read-only. */
export const toFileAttributes = (mode = 0, modified?: Date): { executable?: true; modifiedMs?: number } => ({
  ...((mode & 0o111) !== 0 && { executable: true }),
  ...(modified !== undefined && { modifiedMs: modified.getTime() }),
});
