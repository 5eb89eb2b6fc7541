import ui from '../ui/ui.module.css';
import type { FormatDraft } from './input-format.js';
import styles from './submit.module.css';

const formats = { '': 'Detect', csv: 'Table', ndjson: 'JSON lines', json: 'JSON array', lines: 'Lines of text' };
const headers = { '': 'Detect', header: 'Names', 'no-header': 'Data' };

interface Props {
  readonly value: FormatDraft;
  readonly onChange: (value: FormatDraft) => void;
}

/** Selects how lines or files contain the items, like `--format`, `--header` and `--colsep`. */
export function FormatFields({ value, onChange }: Props) {
  const renderChoice = (label: string, field: 'format' | 'header', names: Readonly<Record<string, string>>) => (
    <label>
      {label}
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
  return (
    <div className={styles.pairs}>
      {renderChoice('Format', 'format', formats)}
      {value.format === 'csv' && (
        <>
          {renderChoice('First row', 'header', headers)}
          <label>
            Delimiter
            <input
              className={ui.field}
              value={value.delimiter}
              placeholder="Detect"
              pattern="tab|."
              title="One character, or tab"
              onChange={({ target }) => onChange({ ...value, delimiter: target.value })}
            />
          </label>
        </>
      )}
    </div>
  );
}
