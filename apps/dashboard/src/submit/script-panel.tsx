import type { Functions } from '@das/contracts';
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { type ComponentProps, Suspense, lazy, useMemo, useRef, useState } from 'react';
import { client } from '../api.js';
import { ErrorBoundary } from '../ui/error-boundary.js';
import { Button, Loading } from '../ui/panel.js';
import { useSettled } from '../ui/settled.js';
import { StateShape } from '../ui/state.js';
import ui from '../ui/ui.module.css';
import { kinds, toCode, type Draft, type Kind } from './draft.js';
import type EditorView from './editor.js';
import type { Marked } from './editor.js';
import { examples, toDraft } from './examples.js';
import styles from './submit.module.css';
import { type Sample, SamplePanel } from './sample.js';

/** Time after the last key press before the script is checked (ms). */
const typingMs = 400;

/** Checks the script without running it: which functions does it define, and where is its first syntax error? */
export function useInspection({ kind, filename, text }: Draft) {
  const settled = useSettled(text, typingMs);
  // A command that starts with `#!` is not checked, because it can have any language.
  const isChecked = settled.trim() !== '' && !(kind === 'command' && settled.startsWith('#!'));
  const language = kind === 'command' ? { language: kind } : {};
  const query = useQuery({
    queryKey: ['inspect', kind, filename, settled],
    queryFn: () => client.call('POST /v1/scripts/inspect', { ...language, filename, text: settled }),
    enabled: isChecked,
    placeholderData: keepPreviousData,
    staleTime: Infinity,
    gcTime: 10_000,
  });
  return { ...query, isChecked };
}

interface Props {
  readonly draft: Draft;
  readonly change: (changes: Partial<Draft>) => void;
  readonly inspection: ReturnType<typeof useInspection>;
  readonly marked: Marked | undefined;
  readonly sample: Sample;
  /** A message about opened files. */
  readonly notice: string;
  readonly onFiles: (files: readonly File[]) => void;
}

/** The editor, the check of the script, and the results of the last sample. */
export function ScriptPanel({ draft, change, inspection, marked, sample, notice, onFiles }: Props) {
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
            if (example !== undefined) change(toDraft(example));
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
        <input ref={open} type="file" multiple hidden onChange={({ target }) => onFiles([...(target.files ?? [])])} />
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
