import type { ListedPart, RequestOf, listParts } from '@das/contracts';
import type { PartId } from '@das/kernel';
import { isSampledPart } from '@das/platform';
import { PartSelection } from '../core/traces/part-selection.js';
import type { TracedParts } from '../core/traces/plan-job-trace.js';

const partsPerPage = 1_000;
/** Maximum number of pages that are read for one trace, because the traces of all other jobs wait meanwhile. */
const pagesMax = 1_000;

type PageRequest = Omit<RequestOf<typeof listParts>, 'job'>;
type ReadPage = (request: PageRequest) => Promise<{ readonly parts: readonly ListedPart[]; readonly more: boolean }>;

/** Reads the parts of an ended job, and returns those that its trace shows. */
export async function readTracedParts(readPage: ReadPage): Promise<TracedParts> {
  const selection = new PartSelection(isSampledPart);
  let after: PartId | undefined;
  for (let pages = 0; pages < pagesMax; pages += 1) {
    const { parts, more } = await readPage({ limit: partsPerPage, withDivided: true, after });
    selection.add(parts);
    after = more ? parts.at(-1)?.part : undefined;
    if (after === undefined) break;
  }
  return { parts: selection.list(), total: selection.total, unreadAfter: after };
}
