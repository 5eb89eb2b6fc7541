/*
 * Keeps the drafts of the form in IndexedDB, which has room for large inputs, and outlives the tab. Each loaded page writes a record of its
 * own, so that two tabs do not overwrite each other. Records belong to one user, and are deleted when another one signs in.
 */
import { tryOr } from '@das/kernel';

/** The user, the time of the change (ms since 1970), a random number for the page, and the time of the draft that the page has loaded. So the last key of a user is the newest. */
type Key = [user: string, at: number, page: number, baseAt: number];

const storeName = 'drafts';
/** Number of drafts that the browser keeps. */
const draftsMax = 20;
const page = Math.random();

/** A proxy may serve several clusters below different paths. The tab keeps the key of its draft under the same name. */
const getName = (): string => `das-drafts ${window.location.pathname}`;

const toPromise = <T>(request: IDBRequest<T>): Promise<T> =>
  new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error ?? new Error('the storage of the browser has failed'));
  });

let database: Promise<IDBDatabase> | undefined;

async function openStore(): Promise<IDBObjectStore> {
  if (database === undefined) {
    const request = indexedDB.open(getName());
    request.onupgradeneeded = () => request.result.createObjectStore(storeName);
    database = toPromise(request);
  }
  return (await database).transaction(storeName, 'readwrite').objectStore(storeName);
}

const commit = ({ transaction }: IDBObjectStore): Promise<void> =>
  new Promise((resolve, reject) => {
    transaction.oncomplete = () => resolve();
    transaction.onabort = () => reject(transaction.error ?? new Error('the storage of the browser has failed'));
    transaction.commit();
  });

/** Deletes all drafts, except the newest ones of `keptUser`. Does nothing if the browser has no storage. */
export async function deleteDrafts(keptUser?: string): Promise<void> {
  try {
    const store = await openStore();
    const keys = (await toPromise(store.getAllKeys())) as Key[];
    const kept = keys.filter(([user]) => user === keptUser).slice(-draftsMax);
    for (const key of keys) if (!kept.includes(key)) store.delete(key);
    await commit(store);
  } catch {
    // Such a browser has stored no draft.
  }
}

let baseAt = 0;

/** Returns the draft that this tab had before a reload, or else the newest draft of the user. Rejects if the browser has no storage. */
export async function readDraft(user: string): Promise<string | undefined> {
  const store = await openStore();
  const keys = ((await toPromise(store.getAllKeys())) as Key[]).filter(([owner]) => owner === user);
  const before = tryOr(() => window.sessionStorage.getItem(getName()), null);
  const key = keys.find((one) => String(one[2]) === before) ?? keys.at(-1);
  if (key === undefined) return undefined;
  window.sessionStorage.setItem(getName(), String(key[2]));
  baseAt = key[1];
  return toPromise(store.get(key) as IDBRequest<string>);
}

/** Returns the drafts of all tabs, without those that a page has loaded and continued. Rejects if the browser has no storage. */
export async function listDrafts(): Promise<string[]> {
  const store = await openStore();
  const keys = (await toPromise(store.getAllKeys())) as Key[];
  const last = keys.filter(([, at, owner]) => owner === page || !keys.some((other) => other[3] === at));
  return Promise.all(last.map((key) => toPromise(store.get(key) as IDBRequest<string>)));
}

let written: Key | undefined;

/** Replaces the draft of this page. Calls must not overlap. Rejects if the browser does not store it. */
export async function writeDraft(user: string, text: string): Promise<void> {
  const store = await openStore();
  const key: Key = [user, Date.now(), page, baseAt];
  if (written !== undefined) store.delete(written);
  store.put(text, key);
  await commit(store);
  written = key;
  window.sessionStorage.setItem(getName(), String(page));
}
