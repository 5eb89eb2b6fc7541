import type { Functions } from '@das/contracts';
import { type ComponentProps, Suspense, lazy, useMemo, useRef, useState } from 'react';
import { ErrorBoundary } from '../ui/error-boundary.js';
import { Button, Loading } from '../ui/panel.js';
import { StateShape } from '../ui/state.js';
import ui from '../ui/ui.module.css';
import { kinds, toCode, type Draft, type Kind } from './draft.js';
import type EditorView from './editor.js';
import type { Marked } from './editor.js';
import { type Example, examples } from './examples.js';
import { takeFiles } from './included-files.js';
import type { useInspection } from './inspection.js';
import styles from './submit.module.css';
import { type Sample, SamplePanel } from './sample.js';

interface Props {
  readonly draft: Draft;
  readonly change: (changes: Partial<Draft>) => void;
  readonly inspection: ReturnType<typeof useInspection>;
  readonly marked: Marked | undefined;
  readonly sample: Sample;
  /** A message about opened files. */
  readonly notice: string;
  readonly onExample: (example: Example) => void;
  readonly onFiles: (files: readonly File[]) => void;
}

/** The editor, the check of the script, and the results of the last sample. */
export function ScriptPanel({ draft, change, inspection, marked, sample, notice, onExample, onFiles }: Props) {
  const open = useRef<HTMLInputElement>(null);
  const { line, column, message } = marked ?? {};
  // Creates a new object only if the error has changed, because the editor draws the error again for each new object.
  const shown = useMemo(
    () => (line === undefined ? undefined : { line, message: message ?? '', column }),
    [line, column, message],
  );
  return (
    <section className={ui.panel} aria-label="Script">
      <div className={ui.panelHead}>
        <input
          className={`${ui.field} ${styles.filename}`}
          aria-label="File name"
          value={draft.filename}
          onChange={({ target }) => change({ filename: target.value })}
          required
          maxLength={200}
          spellCheck={false}
        />
        <select
          className={`${ui.field} ${styles.short} ${styles.language}`}
          aria-label="Language"
          value={draft.kind}
          onChange={({ target }) => {
            const kind = target.value as Kind;
            change({ kind, filename: kinds[kind].filename });
          }}
        >
          {Object.entries(kinds).map(([kind, { name }]) => (
            <option key={kind} value={kind}>
              {name}
            </option>
          ))}
        </select>
        <select
          className={`${ui.field} ${styles.short} ${ui.end}`}
          aria-label="Examples"
          value=""
          onChange={({ target }) => {
            const example = examples.find(({ name }) => name === target.value);
            if (example !== undefined) onExample(example);
          }}
        >
          <option value="">Examples</option>
          {examples.map(({ name, kind }) => (
            <option key={name} value={name}>
              {name} ({kinds[kind].name})
            </option>
          ))}
        </select>
        <Button small onClick={() => open.current?.click()}>
          Open files
        </Button>
        <input ref={open} type="file" multiple hidden onChange={({ target }) => onFiles(takeFiles(target))} />
      </div>
      <ErrorBoundary what="The editor" heading="h2">
        <Editor text={draft.text} kind={draft.kind} marked={shown} onChange={(text) => change({ text })} />
      </ErrorBoundary>
      <p className={styles.check} role="status">
        <Check draft={draft} inspection={inspection} />
        {notice !== '' && <span>{notice}</span>}
      </p>
      <SamplePanel sample={sample} />
    </section>
  );
}

/** Loads the editor. If loading fails, `lazy` never tries again. So each new instance of this component calls `lazy` again. */
function Editor(props: ComponentProps<typeof EditorView>) {
  const [Loaded] = useState(() => lazy(() => import('./editor.js')));
  return (
    <Suspense fallback={<Loading />}>
      <Loaded {...props} />
    </Suspense>
  );
}

function Check({ draft, inspection }: Pick<Props, 'draft' | 'inspection'>) {
  const { data, error, isChecked } = inspection;
  if (toCode(draft).code.entry !== undefined)
    return <span>The files of the old job run unchanged. A script that you enter here replaces all of them.</span>;
  if (draft.text.trim() === '') return <span>The script is empty.</span>;
  if (!isChecked) return <span>The program reads items as lines, and writes a line for each result.</span>;
  if (error !== null) return <span>{error.message}</span>;
  if (data === undefined) return <span>&nbsp;</span>;
  if (data.fault !== undefined)
    return (
      <span className={ui.state}>
        <span className={`${ui.state} ${ui.failed}`}>
          <StateShape state="failed" /> Line {data.fault.line}:
        </span>
        {data.fault.message}
      </span>
    );
  const isUsable = draft.kind === 'command' || data.functions?.map === true || data.functions?.main === true;
  return (
    <>
      <span className={`${ui.state} ${isUsable ? ui.succeeded : ui.failed}`}>
        <StateShape state={isUsable ? 'succeeded' : 'failed'} />
        {isUsable ? 'The script has no syntax errors.' : 'The script needs a function map(item) or main(params).'}
      </span>
      {draft.kind !== 'command' && isUsable && <span>It defines {listFunctions(data.functions)}.</span>}
      {data.notes?.map((note) => (
        <span key={note}>{note}</span>
      ))}
    </>
  );
}

const words = new Intl.ListFormat('en-GB');
const listFunctions = (functions: Functions | undefined): string =>
  words.format(Object.entries(functions ?? {}).flatMap(([name, isDefined]) => (isDefined === true ? [name] : [])));
