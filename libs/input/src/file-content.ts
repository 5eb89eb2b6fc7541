/** Returns the content of a small file for its item: its text, or its bytes if it is not text. */
export function toFileContent(bytes: Buffer): { text: string } | { base64: string } {
  if (bytes.includes(0)) return { base64: bytes.toString('base64') };
  try {
    return { text: new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes) };
  } catch {
    return { base64: bytes.toString('base64') };
  }
}

/** Returns the attributes that a file keeps as an item. The mode is reduced to the executable bit, because inputs are read-only. */
export const toFileAttributes = (mode = 0, modified?: Date): { executable?: true; modifiedMs?: number } => ({
  ...((mode & 0o111) !== 0 && { executable: true }),
  ...(modified !== undefined && { modifiedMs: modified.getTime() }),
});
