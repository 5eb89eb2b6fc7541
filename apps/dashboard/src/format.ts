import { type JobRow, describeWaiting } from '@das/contracts';
import { formatDuration } from '@das/kernel';

export { formatCount, formatNumber } from '@das/kernel';

/** Returns the most important fact about a job. The node does not know the time zone of the browser. */
export const formatSummary = ({ waiting, summary }: JobRow): string =>
  waiting?.code === 'delay' ? describeWaiting(waiting) : summary;

/** Returns the noun for a number of things. */
export const pluralize = (count: number, noun: string): string => (count === 1 ? noun : `${noun}s`);

/** Formats a measured time of a part. Times of less than a second are in milliseconds. */
export const formatShortTime = (ms: number): string => (ms < 1_000 ? `${Math.round(ms)} ms` : formatDuration(ms));

/** Formats an age or an estimate. Rounds the value, because its last digits are not meaningful. */
export function formatAge(ms: number): string {
  const seconds = Math.max(0, ms) / 1_000;
  if (seconds < 60) return `${Math.round(seconds)} s`;
  if (seconds < 3_570) return `${Math.round(seconds / 60)} min`;
  return seconds < 172_800 ? `${Math.round(seconds / 3_600)} h` : `${Math.round(seconds / 86_400)} d`;
}

/** Rounds an estimate to steps of 5 s, so that it does not change with every event. */
export const formatEstimate = (ms: number): string =>
  formatAge(ms <= 55_000 ? Math.ceil(ms / 5_000) * 5_000 : Math.max(60_000, ms));

/** Formats a share between 0 and 1. Rounds down, so that only a complete job has 100 %. */
export const formatPercent = (share: number): string => `${Math.floor(100 * share)} %`;

const hourFormat = new Intl.DateTimeFormat('en-GB', { weekday: 'short', hour: '2-digit', minute: '2-digit' });
/** Formats the start of an hour in the time zone of the browser: `Wed 11:00`. */
export const formatHour = (at: number): string => hourFormat.format(at).replace(',', '');

/** A text that begins with the name of a file stays as it is. */
export const capitalize = (text: string): string =>
  /^\S+\.\w/.test(text) ? text : text.charAt(0).toUpperCase() + text.slice(1);

/** Begins a text with a capital letter, and adds a full stop if it is missing. Messages of scripts and hints often have neither. */
export const endSentence = (text: string): string => {
  const trimmed = text.trim();
  const sentence = capitalize(trimmed);
  return trimmed === '' || /[.!?:]$/.test(trimmed) ? sentence : `${sentence}.`;
};
