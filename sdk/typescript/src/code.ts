import { hasTrait } from '@das/contracts';
import type { Script } from './types.js';

/** CommonJS offers both `require` and `import()`, and compilers convert one into the other. */
export const functionFile = 'function.cjs';
const scriptFiles = { python: 'job.py', javascript: 'job.js', typescript: 'job.ts', command: 'job.sh' };

/**
 * Defines the helpers that compilers call inside a function: esbuild wraps inner functions in `__name`, and the others convert `import()`
 * to CommonJS. All is on one line, so that a traceback counts the lines of the function.
 */
export const prelude = [
  "'use strict';",
  'const __name = (value) => value;',
  'const __importStar = (value) => (value?.__esModule ? value : { ...value, default: value });',
  'const [__toESM, _interop_require_wildcard, _interopRequireWildcard] = Array(3).fill(__importStar);',
  'const tslib_1 = { __importStar };',
].join(' ');

/** Stands for `this`. Otherwise its properties would be undefined, and the function would return a wrong result. */
const missingThis =
  "new Proxy({}, { get(_, name) { throw new ReferenceError('this.' + String(name) + ' is not defined'); } })";

/** The source of a method, such as `async double(n) {…}`, is no expression. */
const methodStart = /^(?!(?:async\s+)?function\b|async\s*\()(?:async\s+)?(?:\*\s*)?[\w$]+\s*\(/;

/** Returns the field `code` of a submission. @throws TypeError if a function has no source, or `code` is neither a function nor a script. */
export function toSubmittedCode(code: Script | ((...args: never) => unknown)): {
  language: string;
  filename: string;
  text: string;
} {
  if (typeof code !== 'function') {
    if (typeof code?.text !== 'string')
      throw new TypeError(
        "the code must be a function or a script, such as { language: 'python', text: 'def map(n): …' }",
      );
    // The cluster recognizes TypeScript by the name of the file.
    const language = code.language === 'typescript' ? 'javascript' : code.language;
    return { language, filename: scriptFiles[code.language], text: code.text };
  }
  return { language: 'javascript', filename: functionFile, text: `${prelude} exports.map = ${toExpression(code)};\n` };
}

/** Returns an expression that creates a copy of a function. @throws TypeError if the function has no source. */
export function toExpression(code: (...args: never) => unknown): string {
  const source = Function.prototype.toString.call(code);
  if (/\{\s*\[native code\]\s*\}$/.test(source))
    throw new TypeError(
      `the function "${code.name}" is built in or bound, so it has no source to send; write it out, such as (n) => Math.sqrt(n)`,
    );
  const expression = methodStart.test(source) ? `Object.values({ ${source} })[0]` : source;
  return /\bthis\b/.test(source)
    ? `(function () { return (${expression}).bind(this); }).call(${missingThis})`
    : expression;
}

/** Returns the defaults that make a job give the results of a loop, or fail. An instance would arrive with the fields that its class hides. */
export function requireSameResults(code: unknown): { readonly strictJson?: true } {
  const { language } = Object(code) as Partial<Script>;
  return hasTrait(language, 'usesPythonPackages') || hasTrait(language, 'runsCommand') ? {} : { strictJson: true };
}
