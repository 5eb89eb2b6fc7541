import { useMutation, useQuery, useQueryClient } from '@tanstack/react-query';
import { useEffect, useEffectEvent, useRef, type SyntheticEvent } from 'react';
import { describeError, useSupport } from '../api.js';
import { formatNumber } from '../format.js';
import { keepInputSummary } from './input-summary.js';
import { useLive } from '../live/connection.js';
import { useTitle } from '../route.js';
import { Button, Failed, Loading } from '../ui/panel.js';
import { usePastQuestion } from '../ui/time-input.js';
import ui from '../ui/ui.module.css';
import { Clone } from './clone.js';
import { listMissing } from './draft-changes.js';
import { defaults, findRaisingLine, toInputKind } from './draft.js';
import type { Marked } from './editor.js';
import { fieldsQuery } from './fields-query.js';
import { useInspection } from './inspection.js';
import type { FormProps } from './option-fields.js';
import { Options } from './options.js';
import { selectParams } from './params.js';
import { ScriptPanel } from './script-panel.js';
import { startJob, startSample, sampleItems } from './start-job.js';
import styles from './submit.module.css';
import { useSample } from './sample.js';
import { changeDraft, useDraft } from './use-draft.js';
import { useOpener } from './use-opener.js';

/**
 * The page on which the user writes a script, tries it with a few items, and submits it. With `?from=ID`, it starts with the script of
 * another job.
 */
export function SubmitPage({ query }: { readonly query: URLSearchParams }) {
  const draft = useDraft()?.draft;
  const { data: fields, error, refetch } = useQuery(fieldsQuery);
  const from = query.get('from');
  useTitle('Submit a job · DAS Node');
  if (!useSupport('POST /v1/jobs')) return <ReadOnly />;
  if (error !== null) return <Failed error={error} retry={() => void refetch()} />;
  if (fields === undefined || draft === undefined) return <Loading />;
  return from === null ? (
    <SubmitForm draft={draft} fields={fields} change={changeDraft} />
  ) : (
    <Clone id={from} draft={draft} />
  );
}

const ReadOnly = () => (
  <div>
    <h1>Your token cannot submit jobs</h1>
    <p>
      Ask an admin for a token with the scope <code>submit</code>.
    </p>
  </div>
);

function SubmitForm({ draft, fields, change }: FormProps) {
  const { notice, question, openExample, openFiles, drop } = useOpener(draft);
  const inspection = useInspection(draft);
  const input = toInputKind(draft, inspection.data?.functions);
  const schema = inspection.data?.params;
  const form = useRef<HTMLFormElement>(null);
  const queries = useQueryClient();
  const submission = useMutation({
    mutationFn: () => startJob(draft, fields),
    onSuccess: (job) => {
      keepInputSummary(queries, job);
      window.location.hash = `/jobs/${job.id}`;
    },
  });
  const started = useMutation({ mutationFn: () => startSample(draft, fields) });
  const sample = useSample(started.data);
  const { reset } = started;
  // When the user opens another script, the results of the last sample are removed, because they belong to the previous script.
  useEffect(() => reset(), [draft.filename, reset]);
  const past = usePastQuestion(draft.options['startAt']);
  const start = (mutation: typeof submission): void => {
    if (mutation.isPending || question !== undefined || form.current?.reportValidity() !== true) return;
    if (mutation === started) started.mutate();
    else past.confirm(submission.mutate);
  };
  const submit = (event: SyntheticEvent): void => {
    event.preventDefault();
    start(submission);
  };
  useControlEnter(() => start(submission));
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
      <Problem error={(submission.submittedAt > started.submittedAt ? submission : started).error} />
      <Missing names={listMissing(draft, input)} />
      <div className={`${ui.columns} ${styles.columns}`}>
        <ScriptPanel
          draft={draft}
          change={change}
          inspection={inspection}
          marked={findMarked(inspection, sample.job?.failure, draft.filename)}
          sample={sample}
          notice={notice}
          onExample={openExample}
          onFiles={(taken) => void openFiles(taken)}
        />
        <Options
          draft={{ ...draft, params: selectParams(draft, schema) }}
          change={change}
          input={input}
          fields={fields}
          schema={schema}
        />
      </div>
      {question ?? past.question}
    </form>
  );
}

function useControlEnter(act: () => void): void {
  const handleKey = useEffectEvent((event: KeyboardEvent): void => {
    if (event.key !== 'Enter' || !(event.ctrlKey || event.metaKey)) return;
    event.preventDefault();
    act();
  });
  useEffect(() => {
    const handle = (event: KeyboardEvent): void => handleKey(event);
    window.addEventListener('keydown', handle);
    return () => window.removeEventListener('keydown', handle);
  }, []);
}

interface HeadProps {
  readonly title: string;
  readonly isBusy: boolean;
  readonly onTry: () => void;
}

const storageTexts = { saving: 'Saving', saved: 'Draft saved', failed: 'The browser cannot save the draft' };

function Head({ title, isBusy, onTry }: HeadProps) {
  const isDisabled = useLive('connection')?.state === 'lost' || isBusy;
  const storage = useDraft()?.storage;
  return (
    <div className={ui.head}>
      <div>
        <h1>{title}</h1>
        <p>The cluster calls the functions of a script for every item, and returns the results in order.</p>
      </div>
      <div className={ui.actions}>
        <span className={`${styles.storage} ${storage === 'failed' ? ui.failed : ui.quiet}`}>
          {storage && storageTexts[storage]}
        </span>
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

/** Scrolls to the error, because Ctrl+Enter also submits from the end of the form. */
function Problem({ error }: { readonly error: Error | null }) {
  const box = useRef<HTMLParagraphElement>(null);
  useEffect(() => void box.current?.scrollIntoView({ block: 'nearest' }), [error]);
  if (error === null) return null;
  return (
    <p ref={box} role="alert" className={`${ui.panel} ${styles.problem}`}>
      {describeError(error)}
    </p>
  );
}

/** Maximum number of missing files and variables that the form names. */
const namedMax = 10;

function Missing({ names }: { readonly names: readonly string[] }) {
  if (names.length === 0) return null;
  const more = names.length > namedMax ? ` and ${formatNumber(names.length - namedMax)} more` : '';
  return (
    <p role="note" className={`${ui.panel} ${styles.problem}`}>
      The browser does not store files and the values of variables. <b>Enter these again:</b>{' '}
      {names.slice(0, namedMax).join(', ')}
      {more}.{' '}
      <Button small onClick={() => changeDraft({ missing: defaults.missing })}>
        Continue without them
      </Button>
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
