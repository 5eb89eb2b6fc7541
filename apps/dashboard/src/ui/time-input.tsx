import { useState } from 'react';
import { useNodeTime } from '../live/connection.js';
import { formatAge } from '../format.js';
import { Question } from './question.js';
import ui from './ui.module.css';

/** Describes a {@link TimeInput}. */
export const describeTimeInput = (): string =>
  `time at which the job starts, in ${new Intl.DateTimeFormat().resolvedOptions().timeZone}`;

/** A date and a time without an offset are local. */
const toUtc = (local: string): string => (local === '' ? '' : new Date(local).toISOString());

function toLocal(time: string): string {
  const date = new Date(time);
  const shifted = new Date(date.getTime() - 60_000 * date.getTimezoneOffset());
  return Number.isNaN(shifted.getTime()) ? '' : shifted.toISOString().slice(0, 16);
}

interface InputProps {
  /** ISO 8601 with an offset, or an empty text. */
  readonly value: string;
  readonly onChange: (value: string) => void;
}

/** A picker for a time in the time zone of the browser. */
export function TimeInput({ value, onChange }: InputProps) {
  // A year that is half typed would not survive the conversion.
  const [typed, setTyped] = useState('');
  return (
    <input
      type="datetime-local"
      max="9999-12-30T00:00"
      className={ui.field}
      value={toUtc(typed) === value ? typed : toLocal(value)}
      onChange={({ target }) => {
        setTyped(target.value);
        onChange(toUtc(target.value));
      }}
      // The browser can show its message only at a visible field.
      onInvalid={({ currentTarget }) => currentTarget.closest('details')?.setAttribute('open', '')}
    />
  );
}

/** A picker has no seconds, so the current minute has not passed (ms). */
const minuteMs = 60_000;

/** `confirm` calls its argument, but asks first if the start time has passed. Render `question`. */
export function usePastQuestion(startAt = '') {
  const [waiting, setWaiting] = useState<{ readonly act: () => void }>();
  const ageMs = useNodeTime() - Date.parse(startAt);
  const close = (): void => setWaiting(undefined);
  const question = waiting && (
    <Question
      title="Start the job now"
      no="Change the time"
      yes="Start now"
      onNo={close}
      onYes={() => (close(), waiting.act())}
    >
      <p>Its start time was {formatAge(ageMs)} ago.</p>
    </Question>
  );
  return { question, confirm: (act: () => void): void => (ageMs > minuteMs ? setWaiting({ act }) : act()) };
}
