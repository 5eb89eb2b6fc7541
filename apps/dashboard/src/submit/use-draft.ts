import { tryOr } from '@das/kernel';
import { useEffect, useSyncExternalStore } from 'react';
import { useSession } from '../api.js';
import { parseExactJson } from '../exact-json.js';
import { listDrafts, readDraft, writeDraft } from '../stored-drafts.js';
import { applyChanges, toStoredDraft } from './draft-changes.js';
import type { Draft } from './draft.js';
import { firstDraft } from './examples.js';

interface State {
  readonly user: string;
  readonly draft: Draft;
  /** Whether the draft would survive a reload. Undefined before its first change. */
  readonly storage?: 'saving' | 'saved' | 'failed';
}

/** The draft of this tab. It keeps its files and variables while the user visits other pages of the dashboard. */
let state: State | undefined;
let saving = Promise.resolve();
const listeners = new Set<() => void>();

function setState(next: State): void {
  state = next;
  for (const listen of listeners) listen();
}

function subscribe(listener: () => void): () => void {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

async function load(user: string): Promise<void> {
  const text = await readDraft(user).catch(() => undefined);
  const stored = tryOr(() => parseExactJson(text ?? '{}') as Partial<Draft>, {});
  if (state === undefined) setState({ user, draft: { ...firstDraft, ...stored } });
}

/** Stores a draft, unless a newer one waits for its turn. */
async function save({ user, draft }: State): Promise<void> {
  const isNewest = (): boolean => state?.draft === draft;
  if (!isNewest()) return;
  const storage = await writeDraft(user, JSON.stringify(toStoredDraft(draft))).then(
    () => 'saved' as const,
    () => 'failed' as const,
  );
  if (isNewest()) setState({ user, draft, storage });
}

/** Replaces the draft. Resolves when the browser has stored it, or has refused to. */
export async function updateDraft(update: (before: Draft) => Draft): Promise<void> {
  if (state === undefined) return;
  const next: State = { user: state.user, draft: update(state.draft), storage: 'saving' };
  if (next.draft === state.draft) return;
  setState(next);
  saving = saving.then(() => save(next));
  await saving;
}

/** Applies what the user has entered. */
export const changeDraft = (changes: Partial<Draft>): void =>
  void updateDraft((before) => applyChanges(before, changes));

/** Returns the draft, or undefined until it is loaded. */
export function useDraft(): State | undefined {
  const user = useSession().data?.user;
  useEffect(() => void (user !== undefined && state === undefined && load(user)), [user]);
  return useSyncExternalStore(subscribe, () => state);
}

/** Returns whether a draft of any tab has changes that were not submitted. */
export async function hasUnsentDraft(): Promise<boolean> {
  const stored = (await listDrafts().catch(() => [])).map((text) => JSON.parse(text) as Partial<Draft>);
  return [state?.draft, ...stored].some((draft) => Boolean(draft?.edited?.length));
}
