import { formatBytes } from '@das/kernel';
import { formatCount } from '../format.js';
import { Button } from '../ui/panel.js';
import ui from '../ui/ui.module.css';
import type { Draft, InputKind } from './draft.js';
import { FormatFields } from './format-fields.js';
import styles from './submit.module.css';

export interface InputProps {
  readonly draft: Draft;
  readonly change: (changes: Partial<Draft>) => void;
  readonly input: InputKind;
  readonly files: readonly File[];
  readonly setFiles: (files: readonly File[]) => void;
}

const choices = [
  { kind: 'split', name: 'split()' },
  { kind: 'numbers', name: 'Numbers' },
  { kind: 'grid', name: 'Grid' },
  { kind: 'lines', name: 'Lines' },
  { kind: 'files', name: 'Files' },
] as const;

/** Selects where the items come from. If the script defines `split`, no other input is possible. */
export function InputFields(props: InputProps) {
  const { draft, change, input } = props;
  const { source } = draft;
  return (
    <fieldset>
      <legend>Input</legend>
      {input === 'none' ? (
        <p>main(params) runs once, without items.</p>
      ) : (
        <div className={`${ui.segments} ${styles.choices}`}>
          {source !== undefined && source.isWorkspaceJob !== true && (
            <Button aria-pressed={input === 'job'} onClick={() => change({ input: 'job' })}>
              Old job
            </Button>
          )}
          {choices.map(({ kind, name }) => (
            <Button
              key={kind}
              aria-pressed={input === kind}
              disabled={input !== 'job' && (input === 'split') !== (kind === 'split')}
              onClick={() => change({ input: kind === 'split' ? 'numbers' : kind })}
            >
              {name}
            </Button>
          ))}
        </div>
      )}
      <Fields {...props} />
      {(input === 'lines' || (input === 'files' && !draft.isEachFile)) && (
        <FormatFields value={draft.format} onChange={(format) => change({ format })} />
      )}
    </fieldset>
  );
}

function Fields({ draft, change, input, files, setFiles }: InputProps) {
  switch (input) {
    case 'none':
      return null;
    case 'split':
      return <p>The script creates its items. To use another input, remove its function split().</p>;
    case 'numbers':
      return (
        <div className={styles.range}>
          From
          <NumberField label="First number" value={draft.from} onChange={(from) => change({ from })} />
          to
          <NumberField label="End of the numbers" value={draft.to} onChange={(to) => change({ to })} />
          (excluded)
        </div>
      );
    case 'grid':
      return (
        <>
          <textarea
            className={ui.field}
            aria-label="Grid"
            placeholder={'alpha=0.1,1,10\nseed=0:3'}
            rows={4}
            value={draft.grid}
            onChange={({ target }) => change({ grid: target.value })}
            required
            spellCheck={false}
          />
          <p>Each line has a name and its values. The items are all combinations.</p>
        </>
      );
    case 'lines':
      return (
        <textarea
          className={ui.field}
          aria-label="Lines"
          placeholder="Each line is an item: text or JSON"
          rows={6}
          value={draft.lines}
          onChange={({ target }) => change({ lines: target.value })}
          required
          spellCheck={false}
        />
      );
    case 'files':
      return <FileFields draft={draft} change={change} files={files} setFiles={setFiles} />;
    case 'job':
      return (
        <label className={styles.box}>
          <input
            type="checkbox"
            checked={draft.isOnlyFailed}
            disabled={draft.source?.failed === 0}
            onChange={({ target }) => change({ isOnlyFailed: target.checked })}
          />
          Run only the items without a result, and keep the existing results
        </label>
      );
  }
}

function FileFields({ draft, change, files, setFiles }: Omit<InputProps, 'input'>) {
  const bytes = files.reduce((sum, { size }) => sum + size, 0);
  const [first] = files;
  return (
    <>
      <input
        type="file"
        aria-label="Files"
        multiple
        // Files that were dropped on the page count as input, but do not appear in this field. So the field is required only if there are
        // no files at all.
        required={files.length === 0}
        onChange={({ target }) => setFiles([...(target.files ?? [])])}
      />
      {first !== undefined && (
        <p>
          {files.length === 1 ? first.name : formatCount(files.length, 'file')}, {formatBytes(bytes)}
        </p>
      )}
      <label className={styles.box}>
        <input
          type="checkbox"
          checked={draft.isEachFile}
          onChange={({ target }) => change({ isEachFile: target.checked })}
        />
        Each file is one item, for example an image
      </label>
      {!draft.isEachFile && <p>The items are the lines, rows or JSON values of the files.</p>}
    </>
  );
}

interface NumberProps {
  readonly value: string;
  readonly label: string;
  readonly onChange: (value: string) => void;
}

const NumberField = ({ value, label, onChange }: NumberProps) => (
  <input
    type="number"
    className={ui.field}
    value={value}
    step={1}
    aria-label={label}
    required
    onChange={({ target }) => onChange(target.value)}
  />
);
