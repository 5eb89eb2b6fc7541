import ui from '../ui/ui.module.css';
import type { Draft } from './draft.js';
import { Flag } from './flag.js';
import {
  type ParamsSchema,
  type Property,
  isNumeric,
  listChoices,
  listProperties,
  parseParam,
  toText,
} from './params.js';
import styles from './submit.module.css';

interface Props extends Pick<Draft, 'params'> {
  readonly schema: ParamsSchema;
  readonly change: (changes: Partial<Draft>) => void;
}

/**
 * A form for the parameters that the script describes in PARAMS. If a field is empty, the default value applies. Without PARAMS, lists the
 * parameters of the old job.
 */
export function ParamFields({ schema, params, change }: Props) {
  const properties = listProperties(schema);
  const set = (name: string, value: unknown): void => {
    const { [name]: _, ...others } = params;
    change({ params: value === undefined ? others : { ...others, [name]: value } });
  };
  if (properties.length === 0 && Object.keys(params).length === 0) return null;
  return (
    <fieldset>
      <legend>
        Parameters <small>{schema === undefined ? 'of the old job' : 'from PARAMS in the script'}</small>
        <Flag name="param" />
      </legend>
      {schema === undefined && <p>{JSON.stringify(params)}</p>}
      {properties.map(([name, property]) => (
        <label key={name} className={styles.param}>
          <span>{property.title ?? name}</span>
          <Field property={property} value={params[name]} onChange={(value) => set(name, value)} />
          {property.description !== undefined && <small>{property.description}</small>}
        </label>
      ))}
    </fieldset>
  );
}

interface FieldProps {
  readonly property: Property;
  readonly value: unknown;
  readonly onChange: (value: unknown) => void;
}

function Field({ property, value, onChange }: FieldProps) {
  const choices = listChoices(property);
  const shown = toText(value);
  const placeholder = toText(property.default);
  const isRequired = property.default === undefined;
  if (choices !== undefined)
    return (
      <select
        className={ui.field}
        value={shown}
        required={isRequired}
        onChange={({ target }) => onChange(choices.find((choice) => String(choice) === target.value))}
      >
        <option value="">{isRequired ? 'Choose' : `${placeholder} (default)`}</option>
        {choices.map((choice) => (
          <option key={String(choice)}>{String(choice)}</option>
        ))}
      </select>
    );
  return (
    <input
      className={ui.field}
      type={isNumeric(property) ? 'number' : 'text'}
      step={property.type === 'integer' ? 1 : 'any'}
      min={property.minimum}
      max={property.maximum}
      value={shown}
      placeholder={placeholder}
      required={isRequired}
      onChange={({ target }) => onChange(parseParam(target.value, property.type))}
    />
  );
}
