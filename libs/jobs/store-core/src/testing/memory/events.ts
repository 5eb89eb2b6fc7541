import { type ReplyOf, type RequestOf, hasEventKind, limits } from '@das/contracts';
import type * as contracts from '@das/contracts';
import { type MemoryContext, publishEvent } from './data.js';

type Handler<Name extends 'appendEvents' | 'readEvents' | 'findNewestEvent'> = (
  context: MemoryContext,
  request: RequestOf<(typeof contracts)[Name]>,
) => ReplyOf<(typeof contracts)[Name]>;

export const appendEvents: Handler<'appendEvents'> = (context, { events }) => {
  for (const { event, key } of events)
    if (!context.data.events.some((row) => row.key === key && row.event.job === event.job))
      publishEvent(context, event, key);
  return {};
};

export const readEvents: Handler<'readEvents'> = ({ data }, { job, after, kinds, limit }) => {
  const found = data.events
    .map(({ event }, index) => ({ seq: index + 1, event }))
    .filter(({ seq, event }) => seq > after && event.job === job && hasEventKind(event, kinds));
  let bytes = 0;
  const events = found.slice(0, limit).filter((row, index) => {
    bytes += new TextEncoder().encode(JSON.stringify(row)).length;
    return index === 0 || bytes <= limits.pageBytesMax;
  });
  return { events, more: events.length < found.length };
};

export const findNewestEvent: Handler<'findNewestEvent'> = ({ data }, { job, kind }) => ({
  seq: data.events.findLastIndex(({ event }) => event.job === job && hasEventKind(event, [kind])) + 1,
});
