type Env = Readonly<Record<string, string | undefined>>;

/** The options and the settings of a start, by name. */
interface Start<Options> {
  readonly options: Options;
  readonly settings: Env;
}

/** Variables that describe one call of `das` and not the nodes. The token has its own file in the home. */
const unsaved = /^DAS_(HOME|URL|NODE|NODE_PROGRAM|TOKEN|TOKEN_FILE|IGNORED_SIGNALS)$/;
const secret = /TOKEN|PASSWORD|SECRET|KEY$|HEADERS$|WEBHOOK$/;

/** Returns the variables that a home saves for its next start. An empty variable counts as not set. */
export const selectSettings = (env: Env): Record<string, string> =>
  Object.fromEntries(
    Object.entries(env).flatMap(([name, value]) =>
      value && /^(DAS|OTEL)_/.test(name) && !unsaved.test(name) ? [[name, value]] : [],
    ),
  );

/** Returns the saved options and settings that the user has not given again, as the user would type them. Hides secrets. */
export function listRecalled(saved: Start<object>, given: Start<object>): string[] {
  const options = Object.entries(saved.options).filter(([name]) => !(name in given.options));
  const settings = Object.entries(saved.settings).filter(([name]) => given.settings[name] === undefined);
  return [
    ...options.map(([name, value]) => (value === true ? `--${name}` : `--${name} ${String(value)}`)),
    // A URL can contain a password.
    ...settings.map(([name, value = '']) => `${name}=${secret.test(name) || value.includes('://') ? '…' : value}`),
  ];
}
