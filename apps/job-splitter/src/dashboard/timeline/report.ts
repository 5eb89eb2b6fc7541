import { type Report, type SlotUse, shareKinds, limits } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import { type StoredTimeline, createEmptyUse } from '@das/store-core';
import { type ReportTimeline, findNotes } from './report-notes.js';

const kinds = Object.keys(shareKinds) as Report['shares'][number]['kind'][];

/**
 * Calculates how much time the slots spent on each activity during a job, for example on running code. Time that belongs to no attempt
 * counts as idle.
 */
export function createReport(timeline: ReportTimeline): Report {
  const { startedAt, endedAt = timeline.now } = timeline;
  const wallMs = Math.max(0, endedAt - startedAt);
  const use = addRunning(timeline, wallMs);
  const slots = use.reduce((total, lane) => total + (lane.slots ?? 1), 0);
  const slotMs = slots * wallMs;
  const sum = (toMs: (slot: Use) => number): number => use.reduce((total, slot) => total + toMs(slot), 0);
  const codeMs = sum(({ code, running }) => code + running);
  const known = kinds.flatMap((kind) =>
    kind === 'idle' ? [] : [{ kind, ms: kind === 'code' ? codeMs : sum((slot) => slot[kind]) }],
  );
  const idleMs = slotMs - known.reduce((total, { ms }) => total + ms, 0);
  const shares = kinds.map((kind) => known.find((share) => share.kind === kind) ?? { kind, ms: Math.max(0, idleMs) });
  const nodes = toNodes(use);
  const report = { slots, wallMs, slotMs, speedUp: wallMs === 0 ? 0 : codeMs / wallMs, shares, nodes };
  return { ...report, ...selectSlowest(nodes), notes: findNotes(timeline, report) };
}

/** Number of nodes that the report of a large cluster lists. */
const slowestMax = 10;

function selectSlowest(nodes: Report['nodes']): Pick<Report, 'nodes' | 'moreNodes'> {
  if (nodes.length <= limits.listedNodesMax) return { nodes };
  const slowest = nodes.toSorted((one, other) => other.itemMs - one.itemMs).slice(0, slowestMax);
  return { nodes: slowest, moreNodes: nodes.length - slowestMax };
}

/** How a slot spent its time. `running` is the time of its running attempt, because the data from the store covers only ended attempts. */
type Use = SlotUse & { readonly running: number };

/** Adds the time of running attempts. A slot with a running attempt would otherwise seem to be idle. */
function addRunning({ spans, slots, use, endedAt }: StoredTimeline, wallMs: number): Use[] {
  // Which items are the last ones is known only at the end.
  const toUse = (slot: SlotUse): Use => ({ ...slot, running: 0, tail: endedAt === undefined ? 0 : slot.tail });
  const uses = new Map(use.map((slot) => [`${slot.node} ${slot.slot}`, toUse(slot)]));
  spans.out.forEach((out, i) => {
    const [node, slot] = slots[spans.lane[i] ?? 0] ?? [];
    if (out !== 'running' || node === undefined || slot === undefined) return;
    const before = uses.get(`${node} ${slot}`) ?? { ...createEmptyUse(), node, slot, running: 0 };
    const usedMs = kinds.reduce((sum, kind) => (kind === 'idle' ? sum : sum + before[kind]), before.running);
    const ms = Math.max(0, Math.min(wallMs * (before.slots ?? 1) - usedMs, spans.ms[i] ?? 0));
    uses.set(`${node} ${slot}`, { ...before, running: before.running + ms });
  });
  return [...uses.values()];
}

function toNodes(use: readonly SlotUse[]): Report['nodes'] {
  const nodes = new Map<NodeId, Report['nodes'][number]>();
  for (const { node: name, slots = 1, attempts, items, itemsCode, code } of use) {
    const before = nodes.get(name) ?? { name, slots: 0, attempts: 0, items: 0, codeMs: 0, itemMs: 0 };
    const sums = { attempts: before.attempts + attempts, items: before.items + items, codeMs: before.codeMs + code };
    nodes.set(name, {
      name,
      slots: before.slots + slots,
      ...sums,
      itemMs: sums.items === 0 ? 0 : (before.itemMs * before.items + itemsCode) / sums.items,
    });
  }
  return [...nodes.values()];
}
