import type { JobView, Submission } from '@das/contracts';
import { useQuery } from '@tanstack/react-query';
import { formatBytes } from '@das/kernel';
import { client, useSupport } from '../api.js';
import { formatCount } from '../format.js';
import { type Fact, Facts } from '../ui/facts.js';
import { toCommandLine } from '../submit/command-line.js';
import { createDraft, toInputKind } from '../submit/draft.js';
import { fieldsQuery } from '../submit/fields-query.js';
import { CommandLine, Failed, Loading, Panel } from '../ui/panel.js';
import ui from '../ui/ui.module.css';
import styles from './job.module.css';
import { readLines } from '../live/read-lines.js';
import { useSubmission } from '../live/use-job.js';

/** Number of items that the page shows. */
const itemsShown = 20;

/** What was submitted: the code, the first items, the parameters and the limits. */
export function CodeTab({ job }: { readonly job: JobView }) {
  const hasSubmission = useSupport('GET /v1/jobs/{id}/submission');
  const { data, error, refetch } = useSubmission(job.id);
  const text = data?.code?.text;
  return (
    <div className={styles.overview}>
      <Panel title={job.code?.entry ?? 'Code'} note="as it was submitted">
        {hasSubmission &&
          data === undefined &&
          (error === null ? <Loading /> : <Failed {...{ error, retry: () => void refetch() }} />)}
        {text !== undefined && <Code text={text} />}
        {data !== undefined && text === undefined && (
          <p className={ui.message}>The code consists of several files, so it cannot be shown here.</p>
        )}
      </Panel>
      <Panel title="Input and limits">
        <Facts facts={[...describeCode(job), ...describeOptions(data)]} className={styles.facts} />
        {data !== undefined && <SameCommand job={job} submission={data} />}
        {job.items.total > 0 && <Items job={job} />}
      </Panel>
    </div>
  );
}

function Code({ text }: { readonly text: string }) {
  const numbers = Array.from({ length: text.trimEnd().split('\n').length }, (_, i) => i + 1);
  return (
    <div className={styles.code} tabIndex={0} role="region" aria-label="Code">
      <pre aria-hidden="true">{numbers.join('\n')}</pre>
      <pre>{text}</pre>
    </div>
  );
}

/** The command line that submits the same job again. If the items of the job were uploaded, the new job uses the stored items. */
function SameCommand({ job, submission }: { readonly job: JobView; readonly submission: Submission }) {
  const { data: fields } = useQuery(fieldsQuery);
  if (fields === undefined) return null;
  const draft = createDraft(submission, fields, { id: job.id, name: job.name, failed: 0 });
  return (
    <div className={styles.section}>
      <h3>Command line for the same job</h3>
      <CommandLine text={toCommandLine(draft, fields, toInputKind(draft, job.functions), [])} />
    </div>
  );
}

/** Shows the first items, so that the user recognizes the input. */
function Items({ job }: { readonly job: JobView }) {
  const isSupported = useSupport('GET /v1/jobs/{id}/items');
  const { data, error, refetch } = useQuery({
    queryKey: ['items', job.id],
    queryFn: async () =>
      readLines(await client.open('GET /v1/jobs/{id}/items', { job: job.id, limit: itemsShown }), itemsShown),
    enabled: isSupported,
    staleTime: Infinity,
  });
  if (!isSupported) return null;
  if (error !== null) return <Failed error={error} retry={() => void refetch()} />;
  return (
    <div className={styles.section}>
      <h3>{job.items.total > itemsShown ? `The first ${itemsShown} items` : 'Items'}</h3>
      <pre className={styles.traceback} tabIndex={0} role="group" aria-label="First items">
        {data?.lines.join('\n')}
      </pre>
    </div>
  );
}

function describeCode({ code, functions, venv, sandboxes = [], items, generation }: JobView): Fact[] {
  const defined = Object.entries(functions).flatMap(([name, isDefined]) => (isDefined === true ? [name] : []));
  return [
    ['Items', `${formatCount(items.total, 'item')}${items.final ? '' : ', more are being created'}`],
    ...(generation > 1 ? [['Generation', `${generation}, because split() returned different items`] as const] : []),
    ['Functions', defined.join(', ') || 'none'],
    ['Digest of the code', code?.digest ?? 'unknown'],
    ...(code?.bundle === undefined
      ? []
      : [['Files', `${formatCount(code.bundle.files, 'file')}, ${formatBytes(code.bundle.bytes)}`] as const]),
    ...(venv === undefined ? [] : [['Virtual environment', venv] as const]),
    ...(sandboxes.length === 0 ? [] : [['Weaker sandboxes', sandboxes.join(', ')] as const]),
  ];
}

/** Lists the parameters, the limits and the other options of the submission. */
function describeOptions(submission: Submission | undefined): Fact[] {
  if (submission === undefined) return [];
  const { params, limits = {}, placement = {} } = submission;
  const omitted = ['code', 'command', 'input', 'name', 'origin', 'params', 'limits', 'placement'];
  const toFacts = (prefix: string, values: object): Fact[] =>
    Object.entries(values)
      .filter(([, value]) => value !== undefined && value !== false)
      .map(([name, value]) => [`${prefix}${name}`, typeof value === 'string' ? value : JSON.stringify(value)]);
  const rules = toFacts('', submission).flatMap(([name, value]): Fact[] =>
    omitted.includes(name) ? [] : [[toWords(name), value]],
  );
  return [...toFacts('Parameter ', params), ...rules, ...toFacts('Limit ', limits), ...toFacts('Label ', placement)];
}

/** Converts the name of a field to words: `itemsPerPart` becomes `Items per part`. */
const toWords = (name: string): string =>
  name.charAt(0).toUpperCase() + name.slice(1).replaceAll(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
