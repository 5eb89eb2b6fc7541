import { type OptionField, describeOptionText, optionGroups, parseOption } from '@das/contracts';
import { type PropsWithChildren, useState } from 'react';
import { TimeInput, describeTimeInput } from '../ui/time-input.js';
import ui from '../ui/ui.module.css';
import { type Draft, selectFields } from './draft.js';
import styles from './submit.module.css';

export interface FormProps {
  readonly draft: Draft;
  readonly fields: readonly OptionField[];
  readonly change: (changes: Partial<Draft>) => void;
}

/** A form for the options of a job. The common options are always visible. Each other group is open if it contains a value. */
export function OptionFields({ draft, fields, change }: FormProps) {
  const set = (path: string, text: string): void => {
    const { [path]: _, ...others } = draft.options;
    change({ options: text === '' ? others : { ...others, [path]: text } });
  };
  const groups = Object.entries(optionGroups).flatMap(([group, heading]) => {
    const members = selectFields(fields, draft).filter((field) => field.group === group);
    return members.length === 0 ? [] : [{ group, heading, members }];
  });
  return (
    <fieldset>
      <legend>Options</legend>
      {groups.map(({ group, heading, members }) => {
        const inputs = members.map((field) => (
          <Field
            key={field.path}
            field={field}
            text={draft.options[field.path] ?? ''}
            onChange={(text) => set(field.path, text)}
          />
        ));
        const hasValue = members.some(({ path }) => path in draft.options);
        return group === 'common' ? (
          inputs
        ) : (
          <Group key={group} heading={heading} hasValue={hasValue}>
            {inputs}
          </Group>
        );
      })}
    </fieldset>
  );
}

function Group({
  heading,
  hasValue,
  children,
}: PropsWithChildren<{ readonly heading: string; readonly hasValue: boolean }>) {
  // The group stays open while the user deletes its last value.
  const [startsOpen] = useState(hasValue);
  return (
    <details className={styles.group} open={startsOpen}>
      <summary>{heading}</summary>
      {children}
    </details>
  );
}

interface FieldProps {
  readonly field: OptionField;
  readonly text: string;
  readonly onChange: (text: string) => void;
}

function Field({ field, text, onChange }: FieldProps) {
  const { flag, unit, range, fallback } = field;
  const help = unit === 'time' ? describeTimeInput() : field.help;
  const about = <small>{`${help}${range === undefined ? '' : `, ${range}`} (default: ${fallback})`}</small>;
  const isValid = text === '' || parseOption(field, text) !== undefined;
  const Input = unit === 'variables' || unit === 'quotas' ? 'textarea' : 'input';
  return (
    <label className={styles.param}>
      {unit === 'switch' ? (
        <span className={styles.box}>
          <input
            type="checkbox"
            checked={text !== ''}
            onChange={({ target }) => onChange(target.checked ? 'true' : '')}
          />
          {flag}
        </span>
      ) : unit === 'time' ? (
        <>
          <span>{flag}</span>
          <TimeInput value={text} onChange={onChange} />
        </>
      ) : unit === 'toggle' ? (
        <>
          <span>{flag}</span>
          <select className={ui.field} value={text} onChange={({ target }) => onChange(target.value)}>
            <option value="">default</option>
            <option>on</option>
            <option>off</option>
          </select>
        </>
      ) : (
        <>
          <span>{flag}</span>
          <Input
            placeholder={unit === 'variables' ? describeOptionText(field) : undefined}
            ref={(input: HTMLInputElement | HTMLTextAreaElement | null) =>
              input?.setCustomValidity(isValid ? '' : `Enter ${describeOptionText(field)}.`)
            }
            className={ui.field}
            value={text}
            spellCheck={false}
            onChange={({ target }) => onChange(target.value)}
            // The browser can show its message only at a visible field.
            onInvalid={({ currentTarget }) => currentTarget.closest('details')?.setAttribute('open', '')}
          />
        </>
      )}
      {about}
    </label>
  );
}
