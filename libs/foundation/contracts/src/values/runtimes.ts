/*
 * The languages of jobs, and what the runtime of each can do. Other code asks for a trait, and never compares a language with a name. This
 * file contains no schemas, so that the page can import it.
 */

export const languages = ['python', 'javascript', 'command'] as const;
export type Language = (typeof languages)[number];

/** The language of a script whose submission and file name state none. */
export const defaultLanguage: Language = 'python';

export interface RuntimeDescription {
  /** Extensions of file names. */
  readonly extensions: readonly string[];
  /** The program in the PATH of the submitter that runs a script outside a sandbox. */
  readonly interpreter?: string;
  /** The expected content, as a syntax error names it. */
  readonly syntax: string;
  /** The hint for code that has no function `map`. */
  readonly mapHint: string;
  readonly traits: readonly Trait[];
}

export type Trait =
  /** The code is a command or a program, and the job has the field `command`. Without this trait, it is a script that defines functions. */
  | 'runsCommand'
  /** The worker is a Node.js process, so it takes the flags and the NODE_OPTIONS of the submitter. */
  | 'runsInNode'
  /** A script needs a version of Python and its packages: from a virtual environment, from requirements.txt, or from the node. */
  | 'usesPythonPackages'
  /** A source file can declare its encoding. Without this trait, it is UTF-8. */
  | 'declaresEncoding'
  /** A client can find the files that a script imports, and sends them with it. */
  | 'hasTraceableImports'
  /** The parser also checks the other files of a bundle. */
  | 'parsesWholeBundle'
  /** The worker of local commands can parse the code, so a node of the submitter needs no sandbox for that. */
  | 'parsesInCommandWorker'
  /** A worker starts before its job is known, and can then lower the limits of its own process. */
  | 'lowersOwnLimits'
  /** The interpreter raises its soft limit of open files, also in a shell. */
  | 'raisesOpenFileLimit'
  /** An item waits for all its processes. Without this trait, a thread can still use files after its part has ended. */
  | 'endsWithItem'
  /** The interpreter searches the folder of the script for modules. */
  | 'searchesScriptFolder'
  /** Outside a sandbox, the code may be a bundle too. */
  | 'acceptsBundleOutsideSandbox'
  /** An SSH host can run such a job with its own programs, in a transfer folder. */
  | 'acceptsHostPrograms';

export const runtimes: Readonly<Record<Language, RuntimeDescription>> = {
  python: {
    extensions: ['py'],
    interpreter: 'python3',
    syntax: 'a script that Python 3 can parse',
    mapHint: 'define def map(item): … at the top level of the script',
    traits: [
      'usesPythonPackages',
      'declaresEncoding',
      'parsesWholeBundle',
      'parsesInCommandWorker',
      'lowersOwnLimits',
      'searchesScriptFolder',
      'acceptsBundleOutsideSandbox',
    ],
  },
  javascript: {
    extensions: ['js', 'mjs', 'cjs', 'ts', 'mts', 'cts'],
    interpreter: 'node',
    syntax: 'a script that Node.js can parse after its types are removed',
    mapHint: 'export function map(item) { … } directly; functions whose names are computed at run time are not found',
    traits: ['runsInNode', 'hasTraceableImports', 'raisesOpenFileLimit'],
  },
  command: {
    extensions: [],
    syntax: 'shell text that bash can parse',
    mapHint: 'send items with the job, or use a command that runs once',
    traits: ['runsCommand', 'parsesInCommandWorker', 'lowersOwnLimits', 'endsWithItem', 'acceptsHostPrograms'],
  },
};

/** Returns the language with this name, or undefined if the name is missing or unknown. */
export const findLanguage = (name: string | undefined): Language | undefined =>
  languages.find((known) => known === name);

/** A missing or unknown language has no traits. */
export function hasTrait(name: string | undefined, trait: Trait): boolean {
  const language = findLanguage(name);
  return language !== undefined && runtimes[language].traits.includes(trait);
}

/** The languages of scripts with functions. Only such a script can be the entry of a bundle. */
export const scriptLanguages = languages.filter((language) => !hasTrait(language, 'runsCommand'));

/** Returns the extensions of a language with their dots. Without a language, returns all extensions. */
export const listExtensions = (language?: Language): string[] =>
  (language === undefined ? languages : [language]).flatMap((one) =>
    runtimes[one].extensions.map((ending) => `.${ending}`),
  );

/** Returns the language for the extension of a file name, or undefined if the extension is unknown. */
export function detectLanguage(filename: string): Language | undefined {
  const ending = /\.([a-z]+)$/i.exec(filename)?.[1]?.toLowerCase() ?? '';
  return languages.find((language) => runtimes[language].extensions.includes(ending));
}
