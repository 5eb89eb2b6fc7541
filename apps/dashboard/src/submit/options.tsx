import type { OptionField } from '@das/contracts';
import { useLive } from '../live/connection.js';
import { formatCount } from '../format.js';
import { CommandLine } from '../ui/panel.js';
import ui from '../ui/ui.module.css';
import { IncludedField } from './included-field.js';
import { listRoots } from './included-files.js';
import { toCommandLine } from './command-line.js';
import { InputFields, type InputProps } from './input-fields.js';
import { InputPreview, hasText } from './input-preview.js';
import { OptionFields } from './option-fields.js';
import { ParamFields } from './param-fields.js';
import type { ParamsSchema } from './params.js';
import styles from './submit.module.css';

interface Props extends InputProps {
  readonly fields: readonly OptionField[];
  readonly schema: ParamsSchema;
}

/** The input, the options, and the command line that submits the same job. */
export function Options({ draft, change, input, fields, schema }: Props) {
  const { slots, jobs } = useLive('cluster') ?? {};
  return (
    <section className={`${ui.panel} ${styles.options}`} aria-label="Input and rules">
      <ParamFields schema={schema} params={draft.params} change={change} />
      <InputFields draft={draft} change={change} input={input}>
        {hasText(draft, input) && <InputPreview key={input} draft={draft} fields={fields} />}
      </InputFields>
      <IncludedField draft={draft} change={change} />
      <OptionFields draft={draft} fields={fields} change={change} />
      {slots !== undefined && jobs !== undefined && (
        <p>
          <b>{formatCount(slots.all, 'slot')}</b>
          {jobs.running === 0 ? ' are free for this job.' : `, shared with ${formatCount(jobs.running, 'other job')}.`}
        </p>
      )}
      <CommandLine
        text={toCommandLine(
          draft,
          fields,
          input,
          draft.files.map(({ name }) => name),
          listRoots(draft.included),
        )}
      />
    </section>
  );
}
