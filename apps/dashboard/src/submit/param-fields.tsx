import { tryOr } from '@das/kernel';
import { parseExactJson } from '../exact-json.js';
import ui from '../ui/ui.module.css';
import type { Draft } from './draft.js';
import styles from './submit.module.css';

/** How a script describes a parameter (JSON Schema). */
interface Property {
  readonly type?: string;
  readonly enum?: readonly (string | number | boolean)[];
  readonly default?: unknown;
  readonly title?: string;
  readonly description?: string;
  readonly minimum?: number;
  readonly maximum?: number;
}

interface Props extends Pick<Draft, 'params'> {
  /** The JSON Schema of all parameters. */
  readonly schema: Readonly<Record<string, unknown>>;
  readonly change: (changes: Partial<Draft>) => void;
}

/** A form for the parameters that the script describes in PARAMS. If a field is empty, the default value applies. */
export function ParamFields({ schema, params, change }: Props) {
  const properties = Object.entries((schema['properties'] ?? {}) as Readonly<Record<string, Property>>);
  const set = (name: string, value: unknown): void => {
    const { [name]: _, ...others } = params;
    change({ params: value === undefined ? others : { ...others, [name]: value } });
  };
  if (properties.length === 0) return null;
  return (
    <fieldset>
      <legend>
        Parameters <small>from PARAMS in the script</small>
      </legend>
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
  const choices = property.enum ?? (property.type === 'boolean' ? [true, false] : undefined);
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
  const isNumber = property.type === 'number' || property.type === 'integer';
  return (
    <input
      className={ui.field}
      type={isNumber ? 'number' : 'text'}
      step={property.type === 'integer' ? 1 : 'any'}
      min={property.minimum}
      max={property.maximum}
      value={shown}
      placeholder={placeholder}
      required={isRequired}
      onChange={({ target }) => onChange(parse(target.value, property.type))}
    />
  );
}

const toText = (value: unknown): string =>
  value === undefined ? '' : typeof value === 'string' ? value : JSON.stringify(value);

/**
 * Converts the text of a field to a value. For every type except `string`, the text must be JSON. If it is not valid JSON, for example
 * because the user is still typing, returns the text unchanged.
 */
function parse(text: string, type = 'string'): unknown {
  if (text === '') return undefined;
  if (type === 'string') return text;
  return tryOr(() => parseExactJson(text), text);
}
