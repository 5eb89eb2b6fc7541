import { open } from 'node:fs/promises';
import type { ViewChange } from '@das/workspace';
import { toDescriptorPath } from '@das/kernel';

/** A part with more written files keeps its worker, because each file needs a descriptor. */
const filesMax = 256;

/** Changes whose content stays readable when their view begins its next part. */
export interface HeldChanges {
  readonly changes: readonly ViewChange[];
  readonly close: () => Promise<unknown>;
}

/**
 * Opens the written files, because the view deletes their names with its next part. Descriptors leave nothing behind after a crash.
 * Returns undefined if the files cannot be held.
 */
export async function holdChanges(changes: readonly ViewChange[]): Promise<HeldChanges | undefined> {
  const files = [...new Set(changes.flatMap(({ content }) => (content?.ranges.length ? content.file : [])))];
  if (files.length > filesMax) return undefined;
  const handles = await Promise.all(files.map((file) => open(file).catch(() => undefined)));
  const close = (): Promise<unknown> => Promise.allSettled(handles.map(async (handle) => handle?.close()));
  if (handles.includes(undefined)) return close().then(() => undefined);
  const paths = new Map(files.map((file, at) => [file, toDescriptorPath(handles[at]!.fd)]));
  const hold = ({ change, content }: ViewChange): ViewChange => ({
    change,
    content: content && { ...content, file: paths.get(content.file) ?? content.file },
  });
  return { changes: changes.map(hold), close };
}
