import { type ObjectClient, createObjectNotFoundFault } from '@das/objects';

/** Also keeps the objects until a job can refer to them. @throws Fault OBJECT_NOT_FOUND if one of them is not stored. */
export async function checkObjects(objects: ObjectClient, wanted: readonly string[]): Promise<void> {
  const found = new Set((await objects.find(wanted)).map(({ sha256 }) => sha256));
  const missing = wanted.find((sha256) => !found.has(sha256));
  if (missing !== undefined) throw createObjectNotFoundFault(missing);
}
