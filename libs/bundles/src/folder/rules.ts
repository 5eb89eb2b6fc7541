import ignore, { type Ignore } from 'ignore';

/** File in a folder that lists the excluded files, in the format of .gitignore. */
export const ignoreFile = '.dasignore';

/** Files that are excluded unless {@link ignoreFile} includes them (`!name`). They are generated, or specific to one machine. */
export const defaultRules = [
  '.git',
  '.hg',
  '.svn',
  '.das',
  '.venv',
  'venv',
  'node_modules',
  '__pycache__',
  '*.pyc',
  '*.pyo',
  '.mypy_cache',
  '.pytest_cache',
  '.ruff_cache',
  '.tox',
  '*.egg-info',
  '.idea',
  '.vscode',
  '.DS_Store',
  '.env',
  ignoreFile,
] as const;

/** Returns the rules within an excluded folder that the user names explicitly. Packages need their own `node_modules`. */
export const createInnerRules = (): Ignore => parseIgnoreFile('!node_modules');

/** Parses the rules of a folder. `text` is the content of its {@link ignoreFile}, if it exists. */
export const parseIgnoreFile = (text: string | undefined): Ignore =>
  ignore()
    .add([...defaultRules])
    .add(text ?? '');
