import type { RecordedPart } from '@das/executor-core';
import { decodeResults } from '@das/local-workspaces';
import type { AttemptFileSession } from './attempt-file-session.js';

/** Fences the earlier attempts of a part, and fetches the results that one of them has recorded. @throws the failure of the session; Fault. */
export async function recoverResults(session: AttemptFileSession): Promise<RecordedPart | undefined> {
  const pages: Uint8Array[] = [];
  for (let offset = 0; ;) {
    const reply = await session.ask({ ask: 'recover', offset }, 'done', 'recover');
    if (reply.answer === 'done') return undefined;
    const page = reply.content;
    pages.push(page);
    offset += page.length;
    if (offset >= reply.resultBytes || page.length === 0) return decodeResults(Buffer.concat(pages), reply.failure);
  }
}
