import { useMutation } from '@tanstack/react-query';
import { useEffect, useEffectEvent, useRef, useState, type DragEvent, type SyntheticEvent } from 'react';
import { RequestError } from '../api.js';
import { useLive } from '../live/connection.js';
import { useTitle } from '../route.js';
import { Button, Failed, Loading } from '../ui/panel.js';
import ui from '../ui/ui.module.css';
import { findKind, findRaisingLine, isScript, toInputKind, type Draft } from './draft.js';
import type { Marked } from './editor.js';
import type { FormProps } from './option-fields.js';
import { Options } from './options.js';
import { ScriptPanel, useInspection } from './script-panel.js';
import { startJob, startSample, sampleItems } from './start-job.js';
import styles from './submit.module.css';
import { useSample } from './sample.js';
import { useDraft } from './use-draft.js';

/** Maximum size of a script (bytes). */
const scriptBytesMax = 512 * 1024;

/** The files of the input, and the included files. A script among the opened or dropped files replaces the text of the editor. */
function useFiles(change: (changes: Partial<Draft>) => void) {
  const [files, setFiles] = useState<readonly File[]>([]);
  const [included, setIncluded] = useState<readonly File[]>([]);
  const [notice, setNotice] = useState('');
  const take = async (taken: readonly File[]): Promise<void> => {
    const [script, ...more] = taken.filter(({ name }) => isScript(name));
    const data = taken.filter(({ name }) => !isScript(name));
    const isTooLarge = script !== undefined && script.size > scriptBytesMax;
    if (script !== undefined && !isTooLarge)
      change({ kind: findKind(script.name), filename: script.name, text: await script.text() });
    if (data.length > 0) {
      setFiles(data);
      change({ input: 'files' });
    }
    if (isTooLarge) setNotice(`${script.name} is larger than 512 kB.`);
    else setNotice(more.length === 0 ? '' : 'Only the first script was opened. das run FOLDER sends several files.');
  };
  const drop = (event: DragEvent): void => {
    if (event.dataTransfer.files.length === 0) return;
    // Prevents the editor from inserting the text of the dropped files.
    event.preventDefault();
    event.stopPropagation();
    void take([...event.dataTransfer.files]);
  };
  return { files, setFiles, included, setIncluded, notice, take, drop };
}

/**
 * The page on which the user writes a script, tries it with a few items, and submits it. With `?from=ID`, it starts with the script of
 * another job.
 */
export function SubmitPage({ query }: { readonly query: URLSearchParams }) {
  const { draft, change, fields, error, refetch } = useDraft(query.get('from'));
  useTitle('Submit a job · DAS Node');
  if (error !== null) return <Failed error={error} retry={() => void refetch()} />;
  if (fields === undefined) return <Loading />;
  return <SubmitForm draft={draft} fields={fields} change={change} />;
}

function SubmitForm({ draft, fields, change }: FormProps) {
  const { files, setFiles, included, setIncluded, notice, take, drop } = useFiles(change);
  const inspection = useInspection(draft);
  const input = toInputKind(draft, inspection.data?.functions);
  const form = useRef<HTMLFormElement>(null);
  const submission = useMutation({
    mutationFn: () => startJob({ draft, fields, input, files, included }),
    onSuccess: ({ id }) => (window.location.hash = `/jobs/${id}`),
  });
  const started = useMutation({ mutationFn: () => startSample({ draft, fields, input, files, included }) });
  const sample = useSample(started.data);
  const { reset } = started;
  // When the user opens another script, the results of the last sample are removed, because they belong to the previous script.
  useEffect(() => reset(), [draft.filename, reset]);
  const start = ({ mutate, isPending }: typeof submission): void => {
    if (!isPending && form.current?.reportValidity() === true) mutate();
  };
  const submit = (event: SyntheticEvent): void => {
    event.preventDefault();
    start(submission);
  };
  const handleKey = useEffectEvent((event: KeyboardEvent): void => {
    if (event.key !== 'Enter' || !(event.ctrlKey || event.metaKey)) return;
    event.preventDefault();
    start(submission);
  });
  useEffect(() => {
    const handle = (event: KeyboardEvent): void => handleKey(event);
    window.addEventListener('keydown', handle);
    return () => window.removeEventListener('keydown', handle);
  }, []);
  return (
    <form ref={form} onSubmit={submit} onDragOver={(event) => event.preventDefault()} onDropCapture={drop}>
      <Head
        title={draft.source === undefined ? 'Submit a job' : `Change ${draft.source.name}`}
        isBusy={submission.isPending || started.isPending}
        onTry={() => start(started)}
      />
      {draft.source?.isWorkspaceJob === true && (
        <p role="note" className={`${ui.panel} ${ui.message}`}>
          The old job was a workspace job. The new one is a sandbox job, without the files, programs, variables and
          stored items of the old job.
        </p>
      )}
      <Problem error={submission.error ?? started.error} />
      <div className={`${ui.columns} ${styles.columns}`}>
        <ScriptPanel
          draft={draft}
          change={change}
          inspection={inspection}
          marked={findMarked(inspection, sample.job?.failure, draft.filename)}
          sample={sample}
          notice={notice}
          onFiles={(taken) => void take(taken)}
        />
        <Options
          draft={draft}
          change={change}
          input={input}
          files={files}
          setFiles={setFiles}
          included={included}
          setIncluded={setIncluded}
          fields={fields}
          schema={inspection.data?.params}
        />
      </div>
    </form>
  );
}

interface HeadProps {
  readonly title: string;
  readonly isBusy: boolean;
  readonly onTry: () => void;
}

function Head({ title, isBusy, onTry }: HeadProps) {
  const isDisabled = useLive('connection')?.state === 'lost' || isBusy;
  return (
    <div className={ui.head}>
      <div>
        <h1>{title}</h1>
        <p>The cluster calls the functions of a script for every item, and returns the results in order.</p>
      </div>
      <div className={ui.actions}>
        <Button disabled={isDisabled} onClick={onTry}>
          Try {sampleItems} items
        </Button>
        <Button type="submit" strong disabled={isDisabled} aria-keyshortcuts="Control+Enter">
          Submit <kbd className={styles.key}>Ctrl ↵</kbd>
        </Button>
      </div>
    </div>
  );
}

function Problem({ error }: { readonly error: Error | null }) {
  if (error === null) return null;
  return (
    <p role="alert" className={`${ui.panel} ${styles.problem}`}>
      <b>{error.message}</b> {error instanceof RequestError && error.hint}
    </p>
  );
}

type Failure = NonNullable<ReturnType<typeof useSample>['job']>['failure'];

/** Returns the error to show in the editor: the syntax error that the check found, or else the error of the last sample. */
function findMarked(
  { data, isChecked }: ReturnType<typeof useInspection>,
  failure: Failure,
  filename: string,
): Marked | undefined {
  if (isChecked && data?.fault !== undefined) return data.fault;
  const line = findRaisingLine(failure?.traceback ?? '', filename);
  return failure === undefined || line === undefined ? undefined : { line, message: failure.message };
}
