import { InvalidBundleError, quotePath } from './manifest.js';

/** File of a bundle that lists Python packages. */
export const requirementsFile = 'requirements.txt';
/** Maximum number of lines in `requirements.txt`. The lock file of a large project has some hundreds of lines. */
const linesMax = 2_000;
/** Maximum length of a line in `requirements.txt` (characters). */
const lineCharsMax = 1_000;

/* Each pattern matches only a short piece of a line, so that no text can make a pattern slow (catastrophic backtracking). */
const comment = /(?:^|\s)#/;
const name = /^[A-Za-z0-9][A-Za-z0-9._-]*/;
const extras = /^\[[A-Za-z0-9._,\s-]*\]/;
const version = /^(?:===|[=~!<>]=|[<>])\s*[A-Za-z0-9*][A-Za-z0-9.*+!_-]*$/;
/** pip also ends a line at a carriage return, a form feed and several other characters. */
const printable = /^[\t -~]*$/;
/** pip reads a word that begins with `-` as an option, and replaces `${NAME}` by a variable, such as the secret URL of the index. */
const notInMarker = /[#@/\\$]|\s-/;
const hash = /^--hash=sha(?:256|384|512):[0-9a-f]+$/;

/**
 * Returns the requirements in the file, without comments. @throws InvalidBundleError if a line contains anything other than names,
 * versions, markers and hashes.
 */
export function parseRequirements(text: string): string[] {
  if (text.length > linesMax * lineCharsMax) throw createTooLongError();
  const lines = text
    .replace(/\\\r?\n/g, ' ')
    .split(/\r?\n/)
    .map(removeComment)
    .filter((line) => line !== '');
  if (lines.length > linesMax) throw createTooLongError();
  for (const line of lines) {
    if (line.length <= lineCharsMax && isRequirement(line)) continue;
    const expected = 'names and versions like "numpy>=1.26; python_version>=\'3.9\'"; no options, addresses or paths';
    throw new InvalidBundleError(`${requirementsFile} has an unsupported line: ${quotePath(line)}`, expected);
  }
  return lines;
}

function removeComment(line: string): string {
  const at = line.search(comment);
  return (at < 0 ? line : line.slice(0, at)).trim();
}

/**
 * Checks `name[extras] versions ; marker` and hashes. URLs, paths and options are rejected, because they could access files and hosts
 * that the owner of the node did not allow.
 */
function isRequirement(line: string): boolean {
  const [requirement = '', ...hashes] = line.split(/\s(?=--)/);
  const marker = requirement.indexOf(';');
  const [named, conditions] =
    marker < 0 ? [requirement, ''] : [requirement.slice(0, marker), requirement.slice(marker)];
  return (
    printable.test(line) &&
    name.test(named) &&
    areVersions(named.replace(name, '').trim().replace(extras, '').trim()) &&
    !notInMarker.test(conditions) &&
    hashes.every((option) => hash.test(option.trim()))
  );
}

/** Checks a list of versions such as `>=1.26, <3`, or an empty text. */
function areVersions(text: string): boolean {
  if (text === '') return true;
  const versions = text.split(',').map((each) => each.trim());
  if (versions.at(-1) === '') versions.pop();
  return versions.every((each) => version.test(each));
}

const createTooLongError = (): InvalidBundleError =>
  new InvalidBundleError(`${requirementsFile} is too long`, `at most ${linesMax} lines of ${lineCharsMax} characters`);
