/* The dashboard loads this file, so it imports no schemas. */
import type { Waiting } from './waiting.js';

/** Returns the text of a reason for a person. A start is in the time zone of this process or browser. */
export function describeWaiting({ code, text, until }: Waiting): string {
  if (code !== 'delay' || until === undefined) return text;
  return `It starts on ${new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'long' }).format(until)}.`;
}
