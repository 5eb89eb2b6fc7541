import type { ComponentProps } from 'react';
import ui from '../ui/ui.module.css';
import { Flag } from './flag.js';
import { type FormatDraft, mayBeTable } from './input-format.js';
import styles from './submit.module.css';

const formats = {
  '': 'Detect',
  csv: 'Table (csv)',
  ndjson: 'JSON lines (ndjson)',
  json: 'JSON array (json)',
  lines: 'Text (lines)',
};
const headers = { '': 'Detect', header: 'Names (on)', 'no-header': 'Data (off)' };

interface Props {
  readonly value: FormatDraft;
  /** False for typed lines, which have neither sheets nor another encoding. */
  readonly hasFiles: boolean;
  readonly onChange: (value: FormatDraft) => void;
}

/** Selects how lines or files contain the items, like `--format`, `--header` and `--colsep`. */
export function FormatFields({ value, hasFiles, onChange }: Props) {
  const renderChoice = (label: string, field: 'format' | 'header', names: Readonly<Record<string, string>>) => (
    <label>
      <span>
        {label}
        <Flag name={field} />
      </span>
      <select
        className={ui.field}
        value={value[field]}
        onChange={({ target }) => onChange({ ...value, [field]: target.value })}
      >
        {Object.entries(names).map(([key, name]) => (
          <option key={key} value={key}>
            {name}
          </option>
        ))}
      </select>
    </label>
  );
  const renderText = (label: string, field: keyof FormatDraft, flag: string, props: ComponentProps<'input'>) => (
    <label>
      <span>
        {label}
        <Flag name={flag} />
      </span>
      <input
        {...props}
        className={ui.field}
        value={value[field] ?? ''}
        onChange={({ target }) => onChange({ ...value, [field]: target.value })}
      />
    </label>
  );
  return (
    <div className={styles.pairs}>
      {renderChoice('Format', 'format', formats)}
      {mayBeTable(value) && (
        <>
          {renderChoice('First row', 'header', headers)}
          {renderText('Delimiter', 'delimiter', 'colsep', {
            placeholder: 'Detect',
            pattern: 'tab|.',
            title: 'One character, or tab',
          })}
          {renderText('Rows above the table', 'skipRows', 'set skip-rows', {
            type: 'number',
            min: 0,
            placeholder: '0',
          })}
          {hasFiles && renderText('Excel sheet', 'sheet', 'set sheet', { placeholder: 'The only one' })}
        </>
      )}
      {hasFiles && renderText('Encoding', 'encoding', 'encoding', { placeholder: 'UTF-8' })}
    </div>
  );
}
