import { Fault, type StoredObject, getOwner } from '@das/contracts';
import { checkPage } from '../../rules/request-checks.js';
import type { JobId } from '@das/kernel';
import type { MemoryOperation, MemoryContext } from './data.js';

/** Returns one complete copy of each object. Prefers copies that no client has reported as damaged. */
export function findCopies({ data }: MemoryContext, names: readonly string[]): StoredObject[] {
  const copies = [...data.objects.values()].flatMap(({ stored }) => stored ?? []);
  return names.flatMap((name) => {
    const own = copies.filter(({ sha256 }) => sha256 === name);
    return own.find(({ doubted }) => doubted !== true) ?? own.slice(0, 1);
  });
}

function refer({ data }: MemoryContext, job: JobId | undefined, sha256: string): void {
  if (job !== undefined) data.jobs.get(job)?.objects.add(sha256);
}

/** Returns whether a job, or a job that it continues, refers to the object. */
function isHeld({ data }: MemoryContext, id: JobId, sha256: string): boolean {
  const job = data.jobs.get(id);
  return [job, job?.inputOf, ...(job?.resultsOf ?? [])].some((one) => one?.objects.has(sha256) === true);
}

function isUsable(context: MemoryContext, user: string, { key, sha256, files }: StoredObject): boolean {
  if (context.data.objects.get(key)?.users?.includes(user) === true) return true;
  return [...context.data.jobs.values()]
    .filter(({ spec }) => getOwner(spec) === user)
    .some(({ spec }) => isHeld(context, spec.job, sha256) || (files !== undefined && spec.code === sha256));
}

export const findObjects: MemoryOperation<'findObjects'> = (context, { objects, job, heldBy, user, partial }) => {
  const allowed = heldBy === undefined ? objects : objects.filter((sha256) => isHeld(context, heldBy, sha256));
  const found = {
    objects: findCopies(context, allowed).filter((copy) => user === undefined || isUsable(context, user, copy)),
  };
  for (const { sha256 } of found.objects) refer(context, job, sha256);
  if (partial !== true) return found;
  const open = [...context.data.objects].filter(
    ([, copy]) => !copy.stored && !copy.isDoubted && copy.sha256 === objects[0],
  );
  const [best] = open.sort(([, a], [, b]) => b.confirmed - a.confirmed);
  return best === undefined ? found : { ...found, partial: { key: best[0], pages: best[1].confirmed } };
};

export const putObjectPage: MemoryOperation<'putObjectPage'> = ({ data }, { key, page, confirmed, sha256 }, raw) => {
  checkPage(raw);
  const copy = data.objects.get(key) ?? { sha256, pages: new Map(), confirmed: 0, isDoubted: false, stored: undefined };
  if (copy.stored !== undefined)
    throw new Fault('STORE_UNAVAILABLE', 'the upload of an object has ended; send it again');
  copy.pages.set(page, new Uint8Array(raw));
  copy.confirmed = Math.max(copy.confirmed, confirmed);
  data.objects.set(key, copy);
  return {};
};

/** This store has no folder. */
export const hashObject: MemoryOperation<'hashObject'> = () => ({});

export const sealObject: MemoryOperation<'sealObject'> = (context, { key, sha256, bytes, files, job, user }) => {
  const { data } = context;
  refer(context, job, sha256);
  const others = [...data.objects].filter(([, { stored }]) => stored?.sha256 === sha256);
  const users = [...others.flatMap(([, other]) => other.users ?? []), ...(user === undefined ? [] : [user])];
  if (others.some(([, { stored }]) => stored?.doubted !== true)) {
    for (const [, other] of others) other.users = users;
    if (data.objects.get(key)?.stored === undefined) data.objects.delete(key);
    return { outcome: 'sealed' };
  }
  const copy = data.objects.get(key);
  if (copy === undefined || copy.stored !== undefined) return { outcome: 'incomplete' };
  for (const [other] of others) data.objects.delete(other);
  data.objects.set(key, { ...copy, users, stored: { sha256, key, bytes, files } });
  return { outcome: 'sealed' };
};

export const readObjectPage: MemoryOperation<'readObjectPage'> = ({ data }, { key, page }) => {
  const raw = data.objects.get(key)?.pages.get(page);
  return { body: { found: raw !== undefined }, raw: raw ?? new Uint8Array() };
};

export const reportCorruptObject: MemoryOperation<'reportCorruptObject'> = ({ data }, { key }) => {
  const copy = data.objects.get(key);
  if (copy?.stored) copy.stored = { ...copy.stored, doubted: true };
  else if (copy?.sha256 === undefined) data.objects.delete(key);
  else copy.isDoubted = true;
  return {};
};
