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
  readonly onChange: (value: FormatDraft) => void;
}

/** Selects how lines or files contain the items, like `--format`, `--header` and `--colsep`. */
export function FormatFields({ value, onChange }: Props) {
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
  return (
    <div className={styles.pairs}>
      {renderChoice('Format', 'format', formats)}
      {mayBeTable(value) && (
        <>
          {renderChoice('First row', 'header', headers)}
          <label>
            <span>
              Delimiter
              <Flag name="colsep" />
            </span>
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
