import {
  type JobChanges,
  type JobView,
  type OptionField,
  describeOptionText,
  formatOptions,
  parseOption,
} from '@das/contracts';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { describeError } from '../../api.js';
import { fieldsQuery } from '../../submit/fields-query.js';
import { Dialog } from '../../ui/dialog.js';
import { Button } from '../../ui/panel.js';
import { TimeInput, describeTimeInput, usePastQuestion } from '../../ui/time-input.js';
import ui from '../../ui/ui.module.css';
import styles from './controls.module.css';

const labels: Readonly<Record<Exclude<keyof JobChanges, 'isOrphaned' | 'delayMs'>, string>> = {
  priority: 'Priority',
  concurrency: 'Concurrency',
  rate: 'Rate',
  tolerate: 'Tolerate',
  deadlineMs: 'Deadline',
  startAt: 'Start',
};

interface Props {
  readonly job: JobView;
  readonly error: Error | null;
  readonly isSaving: boolean;
  readonly onSave: (changes: JobChanges) => void;
  readonly onClose: () => void;
}

/** A form for the options that can change while a job runs. It sends only the edited fields, so it keeps the changes of other clients. */
export function OptionsDialog({ job, error, isSaving, onSave, onClose }: Props) {
  const { data: all = [], error: loadError } = useQuery(fieldsQuery);
  const [edited, setEdited] = useState<Readonly<Record<string, string>>>({});
  const fields = Object.entries(labels).flatMap(([key, label]) =>
    all
      .filter(({ path, needs }) => path === key && (job.functions.map || !needs))
      .filter(({ path }) => path !== 'startAt' || job.waiting?.code === 'delay')
      .map((field) => ({ ...field, label })),
  );
  const texts = { ...formatOptions(fields, { ...job.options, startAt: job.startAt }), ...edited };
  const changes = fields.flatMap((field) => {
    const text = edited[field.path]?.trim();
    return text === undefined ? [] : [[field.path, text === '' ? null : parseOption(field, text)] as const];
  });
  const problem = error ?? loadError;
  const past = usePastQuestion(edited['startAt']);
  return (
    <>
      <Dialog label={`Options of ${job.name}`} onClose={onClose}>
        <form
          className={ui.question}
          onSubmit={(event) => {
            event.preventDefault();
            past.confirm(() => onSave(Object.fromEntries(changes)));
          }}
        >
          <h2>Options of {job.name}</h2>
          <p>
            Changes apply to the next parts. An empty field means the default.
            {job.waiting?.code === 'paused' && ' A new concurrency resumes the job.'}
          </p>
          {fields.map((field) => (
            <Field
              key={field.path}
              field={field}
              text={texts[field.path] ?? ''}
              onChange={(text) => setEdited({ ...edited, [field.path]: text })}
            />
          ))}
          {problem !== null && <p role="alert">{describeError(problem)}</p>}
          <div className={ui.actions}>
            <Button onClick={onClose}>Close</Button>
            <Button strong type="submit" disabled={isSaving || changes.length === 0}>
              Save
            </Button>
          </div>
        </form>
      </Dialog>
      {past.question}
    </>
  );
}

/** Returns what is wrong with the text of a field, or an empty text. */
function findProblem(field: OptionField, text: string): string {
  if (text.trim() === '') return '';
  const value = parseOption(field, text);
  if (value === undefined) return `Enter ${describeOptionText(field)}.`;
  const [min, max] = field.bounds ?? [];
  return Number(value) < (min ?? NaN) || Number(value) > (max ?? NaN) ? `Enter a value from ${field.range}.` : '';
}

interface FieldProps {
  readonly field: OptionField & { readonly label: string };
  readonly text: string;
  readonly onChange: (text: string) => void;
}

function Field({ field, text, onChange }: FieldProps) {
  if (field.unit === 'time')
    return (
      <label className={styles.option}>
        <span>{field.label}</span>
        <TimeInput value={text} onChange={onChange} />
        <small>{describeTimeInput()}</small>
      </label>
    );
  return (
    <label className={styles.option}>
      <span>{field.label}</span>
      <input
        ref={(input) => input?.setCustomValidity(findProblem(field, text))}
        className={ui.field}
        value={text}
        placeholder={field.fallback}
        spellCheck={false}
        onChange={({ target }) => onChange(target.value)}
      />
      <small>{`${field.help}${field.range === undefined ? '' : `, ${field.range}`}`}</small>
    </label>
  );
}
