import { tryOr } from './errors.js';

/** The variable that lists the masked variables of a worker. The names are separated by spaces. */
export const maskedNamesVariable = 'DAS_MASKED_VARIABLES';

/** Among the variables of a job, this one lists those whose values are no secrets. The names are separated by spaces. */
export const unmaskedNamesVariable = 'DAS_UNMASKED_VARIABLES';

/** Shorter values are not hidden. Otherwise a variable like DEBUG=1 would make the log unreadable. */
const secretCharsMin = 6;

/** The text of an error can be shortened in the middle of a value. So every piece of this length is hidden. */
export const secretPieceChars = 12;

/** Matches the password of a URL, also in its query, and the password in a connection string. */
const password = /(?<=:\/\/[^/\s:]{0,256}:)[^/\s]{1,256}(?=@)|(?<=password=)[^&;\s]+/gi;

/** A driver that quotes only the password has often decoded it. */
const listPasswords = (value: string): string[] =>
  (value.match(password) ?? []).flatMap((text) => [text, tryOr(() => decodeURIComponent(text), text)]);

/** Returns the texts that reveal the value of a variable: each of its lines, and the password of a URL, as they appear in plain text, in JSON and in a URL. */
export function listSecretSpellings(value: string): string[] {
  const lines = value.split(/[\r\n]/).map((line) => line.trim());
  return [...lines, ...listPasswords(value)]
    .filter((line) => line.length >= secretCharsMin)
    .flatMap((line) => {
      const wellFormed = line.replaceAll(/\p{Surrogate}/gu, '\ufffd');
      return [wellFormed, JSON.stringify(line).slice(1, -1), encodeURIComponent(wellFormed)];
    });
}
