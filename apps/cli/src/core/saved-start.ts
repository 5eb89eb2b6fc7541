import { type StartValues, settingNames, startFields, unsavedSettings } from '@das/contracts';
import { isSimilar } from '@das/kernel';

type Env = Readonly<Record<string, string | undefined>>;

/** The options and the settings of a start, by name. */
interface Start {
  readonly options: StartValues;
  readonly settings: Env;
}

/** Variables that the launcher of `das`, `das env` or the runner of the tests sets. */
const internal = /^DAS_(NODE_PROGRAM|NODE_OPTIONS|LOCAL_URL|IGNORED_SIGNALS|TEST_\w+)$/;
const secret = /TOKEN|PASSWORD|SECRET|KEY$|HEADERS$/;

/** Returns the variables that a home saves for its next start. An empty variable counts as not set. */
export const selectSettings = (env: Env): Record<string, string> =>
  Object.fromEntries(
    Object.entries(env).flatMap(([name, value]) =>
      value && (settingNames.includes(name) || name.startsWith('OTEL_')) && !unsavedSettings.includes(name)
        ? [[name, value]]
        : [],
    ),
  );

/** Returns a message for each variable that looks like a setting, but that no service reads. */
export function describeUnknownSettings(env: Env): string[] {
  return Object.entries(env).flatMap(([name, value]) => {
    if (!value || !name.startsWith('DAS_') || settingNames.includes(name) || internal.test(name)) return [];
    const similar = settingNames.find((known) => isSimilar(name, known));
    const hint = similar === undefined ? 'docs/reference/settings.md lists every setting' : `did you mean ${similar}?`;
    return `${name} is not a setting and has no effect; ${hint}`;
  });
}

/** Returns a message if DAS_BIND differs from the address on which the nodes listen. A variable alone must not open a cluster to others. */
export function describeIgnoredBind({ DAS_BIND: wanted }: Env, bind = '127.0.0.1'): string[] {
  if (!wanted || wanted === bind) return [];
  return [`DAS_BIND has no effect on this command, so the nodes listen on ${bind}; use --bind ${wanted} instead`];
}

/** Returns the steps for other machines if the nodes no longer listen on the address of the last start. */
export function describeNewAddress(last = '127.0.0.1', bind = '127.0.0.1'): string | undefined {
  if (['0.0.0.0', '::', last].includes(bind)) return undefined;
  return `the address changes from ${last} to ${bind}; machines that use the old one need \`das join NEW_URL\` or \`das login NEW_URL\`, with the URL of a node below`;
}

/** Returns what a start loses if it has only the `given` settings and not the `saved` ones. Undefined if it still finds all data. */
export function describeForgottenData(saved: Env, given: Env): string | undefined {
  const find = (env: Env, name: string) => [name, `${name}_FILE`].find((known) => env[known] !== undefined);
  const names = ['DAS_DATABASE_URL', 'DAS_OBJECTS'].flatMap((name) =>
    find(given, name) ? [] : (find(saved, name) ?? []),
  );
  if (names.length === 0) return undefined;
  return `--reset would forget ${names.join(' and ')}, so the cluster would start without the jobs or files that are stored there`;
}

const findField = (variable: string) =>
  startFields.find(({ scope }) => typeof scope !== 'string' && scope.variable === variable);

/** Returns the name by which the user knows a setting: its flag, if it has one. */
export const nameSetting = (variable: string): string => findField(variable)?.flag ?? variable;

/** Returns the arguments that give a setting this value. Undefined if no flag does. */
export function toArguments(variable: string, text: string): string[] | undefined {
  const field = findField(variable);
  if (field === undefined || typeof field.scope === 'string') return undefined;
  if (field.value === undefined) return text === field.scope.ifSet ? [field.flag] : undefined;
  return (field.isList ? text.split(',') : [text]).flatMap((one) => [field.flag, one]);
}

/** Returns the saved options and settings that the user has not given again, as the user would type them. Hides secrets. */
export function listRestoredSettings(saved: Start, given: Start): string[] {
  const options = startFields.filter(({ name }) => name in saved.options && !(name in given.options));
  const settings = Object.entries(saved.settings).filter(([name]) => given.settings[name] === undefined);
  return [
    ...options.map(({ name, flag }) => `${flag} ${String(saved.options[name])}`),
    ...settings.flatMap(
      // A URL can contain a password.
      ([name, text = '']) =>
        toArguments(name, text) ?? `${name}=${secret.test(name) || text.includes('://') ? '…' : text}`,
    ),
  ];
}
