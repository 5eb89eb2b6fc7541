import { formatBytes } from '@das/kernel';
import { type PropsWithChildren, useRef } from 'react';
import { formatCount } from '../format.js';
import { Button } from '../ui/panel.js';
import ui from '../ui/ui.module.css';
import type { Draft, InputKind } from './draft.js';
import { Flag } from './flag.js';
import { FormatFields } from './format-fields.js';
import { takeFiles } from './included-files.js';
import { detectedFormat } from './input-format.js';
import styles from './submit.module.css';

export interface InputProps {
  readonly draft: Draft;
  readonly change: (changes: Partial<Draft>) => void;
  readonly input: InputKind;
}

const choices = [
  { kind: 'split', name: 'split()' },
  { kind: 'numbers', name: 'Numbers' },
  { kind: 'grid', name: 'Grid' },
  { kind: 'lines', name: 'Lines' },
  { kind: 'files', name: 'Files' },
] as const;

const flags: Partial<Record<InputKind, string>> = { numbers: 'range', grid: 'grid', lines: 'input', files: 'input' };

/** Selects where the items come from. If the script defines `split`, no other input is possible. */
export function InputFields({ children, ...props }: PropsWithChildren<InputProps>) {
  const { draft, change, input } = props;
  const { source } = draft;
  const flag = flags[input];
  return (
    <fieldset>
      <legend>Input{flag !== undefined && <Flag name={flag} />}</legend>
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
        <FormatFields value={draft.format} hasFiles={input === 'files'} onChange={(format) => change({ format })} />
      )}
      {children}
    </fieldset>
  );
}

function Fields({ draft, change, input }: InputProps) {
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
          onPaste={({ currentTarget: { value, selectionStart, selectionEnd } }) => {
            // Text that replaces all lines is another input.
            if (value !== '' && selectionEnd - selectionStart === value.length) change({ format: detectedFormat });
          }}
          required
          spellCheck={false}
        />
      );
    case 'files':
      return <FileFields draft={draft} change={change} />;
    case 'job':
      return (
        <label className={styles.box}>
          <input
            type="checkbox"
            checked={draft.isOnlyFailed}
            disabled={draft.source?.failed === 0}
            onChange={({ target }) => change({ isOnlyFailed: target.checked })}
          />
          Run only the items without a result, and keep the existing results (without --all)
        </label>
      );
  }
}

function FileFields({ draft, change }: Omit<InputProps, 'input'>) {
  const { files } = draft;
  const field = useRef<HTMLInputElement>(null);
  const bytes = files.reduce((sum, { size }) => sum + size, 0);
  const [first] = files;
  return (
    <>
      <div className={styles.range}>
        <Button small onClick={() => field.current?.click()}>
          Choose files
        </Button>
        <input
          ref={field}
          type="file"
          aria-label="Files"
          multiple
          hidden
          onChange={({ target }) => change({ files: takeFiles(target) })}
        />
      </div>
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
        <span>
          Each file is one item, for example an image
          <Flag name="files" />
        </span>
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
