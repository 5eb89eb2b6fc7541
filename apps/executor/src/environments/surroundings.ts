import {
  type JobSpec,
  type Variables,
  annotateOption,
  defaultSurroundings,
  hasTrait,
  localeVariables,
} from '@das/contracts';
import { isLocaleInstalled } from '@das/environments';
import { hasTimeZone } from '@das/platform/basics';
import { NodeIncompatibleError } from '@das/workers';

const fallback = defaultSurroundings['LANG']!;
/** macOS sets `LC_CTYPE=UTF-8`, which is no locale on Linux. */
const plainPattern = /^(C\.)?utf-?8$/i;
const utf8Pattern = /\.utf-?8(@|$)/i;

/** Gives a sandbox the time zone and the locale of its client. */
export class Surroundings {
  /** The answers last as long as a job runs, so a locale that is installed later needs no restart. */
  readonly #installed = new WeakMap<JobSpec, Map<string, Promise<boolean>>>();

  constructor(private readonly isInstalled: (locale: string) => Promise<boolean> = isLocaleInstalled) {}

  /**
   * Returns the variables for a job. `explicit` are those of its option `env` and of the node, which take precedence.
   * @throws NodeIncompatibleError if the job would silently get another time zone or locale on this node.
   */
  async fit(spec: JobSpec, explicit: Variables): Promise<Variables> {
    const given = Object.entries(spec.options.surroundings ?? {}).filter(([name]) => !Object.hasOwn(explicit, name));
    const variables: Record<string, string> = { TZ: defaultSurroundings['TZ']!, ...Object.fromEntries(given) };
    // Node.js has its own data for both.
    if (!hasTrait(spec.language, 'runsInNode') && !hasTimeZone(variables['TZ']!))
      throw refuse(`time zone ${variables['TZ']}`, 'install the package tzdata there', 'TZ=UTC');
    const overriding = explicit['LC_ALL'] ?? variables['LC_ALL'];
    for (const [name, locale] of given.filter(([one]) => localeVariables.includes(one))) {
      if (plainPattern.test(locale)) variables[name] = fallback;
      // Python raises an error if a script selects a missing locale. A program would read its text as bytes instead.
      else if (spec.command !== undefined && !(await this.#has(spec, locale))) {
        const isInEffect = name === 'LC_ALL' || !overriding;
        if (isInEffect && (spec.selectsLocale === true || !utf8Pattern.test(locale)))
          throw refuse(`locale ${locale}`, 'install it there', `LC_ALL=${fallback}`);
        variables[name] = fallback;
      }
    }
    return variables;
  }

  #has(spec: JobSpec, locale: string): Promise<boolean> {
    const known = this.#installed.get(spec) ?? new Map<string, Promise<boolean>>();
    this.#installed.set(spec, known);
    if (!known.has(locale)) {
      const asking = this.isInstalled(locale);
      known.set(locale, asking);
      asking.catch(() => known.delete(locale));
    }
    return known.get(locale)!;
  }
}

const refuse = (missing: string, remedy: string, setting: string): NodeIncompatibleError =>
  new NodeIncompatibleError(
    'NODE_NONE_FITS',
    `this node lacks your ${missing}`,
    `${remedy}; if the result may differ from that on your machine, set ${setting} with --env`,
  ).annotate([annotateOption('env')]);
