/**
 * A spreadsheet takes each text that begins with `=` for a formula. After `+`, `-` or `@`, a formula can call a function, a program or
 * another file only with `(`, `|` or `!`. Some spreadsheets ignore leading spaces.
 */
const formula = /^\s*(?:=|[-+@].*[(|!])/s;

/** Returns whether a spreadsheet could run this field of a CSV file. `-5`, `+49 170 1234` and `@ann` are harmless. */
export const looksLikeFormula = (text: string): boolean => formula.test(text);

/** Returns the text in a form that no spreadsheet runs. */
export const guardFormula = (text: string): string => (looksLikeFormula(text) ? `'${text}` : text);

/** Returns whether a formula could begin inside a field without quotes, if a spreadsheet divides rows at all usual delimiters. */
export const hidesFormula = (text: string): boolean => /[,;\t][ "]*[-+=@]/.test(text) && /[=(|!]/.test(text);
