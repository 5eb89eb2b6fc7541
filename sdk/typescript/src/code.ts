import type { Failure } from '@das/contracts';
import type { Code } from './types.js';

/** CommonJS offers both `require` and `import()`, and compilers convert one into the other. */
const functionFile = 'function.cjs';
const scriptFiles = { python: 'job.py', javascript: 'job.js', typescript: 'job.ts', command: 'job.sh' };

/** esbuild and tsx wrap inner functions in `__name`. All is on one line, so that a traceback counts the lines of the function. */
const prelude = "'use strict'; const __name = (value) => value;";

/** Stands for `this`. Otherwise its properties would be undefined, and the function would return a wrong result. */
const missingThis =
  "new Proxy({}, { get(_, name) { throw new ReferenceError('this.' + String(name) + ' is not defined'); } })";

/** The source of a method, such as `async double(n) {…}`, is no expression. */
const methodStart = /^(?!(?:async\s+)?function\b|async\s*\()(?:async\s+)?(?:\*\s*)?[\w$]+\s*\(/;

/** Returns the field `code` of a submission. @throws TypeError if a function has no source, or `code` is neither a function nor a script. */
export function toSubmittedCode(code: Code<never, unknown, never>): {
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
  const source = Function.prototype.toString.call(code);
  if (/\{\s*\[native code\]\s*\}$/.test(source))
    throw new TypeError(
      `the function "${code.name}" is built in or bound, so it has no source to send; write it out, such as (n) => Math.sqrt(n)`,
    );
  const expression = methodStart.test(source) ? `Object.values({ ${source} })[0]` : source;
  const map = /\bthis\b/.test(source)
    ? `(function () { return (${expression}).bind(this); }).call(${missingThis})`
    : expression;
  return { language: 'javascript', filename: functionFile, text: `${prelude} exports.map = ${map};\n` };
}

/** Adds a hint to the failure of a function that uses a variable from outside its body. */
export function explainClosure(failure: Failure, isFunction: boolean): Failure {
  const name = isFunction ? /ReferenceError: (\S+) is not defined/.exec(failure.message)?.[1] : undefined;
  if (name === undefined) return failure;
  const key = name.replace(/^this\./, '');
  const hint =
    `only the source of the function is sent to the nodes, so it cannot use "${name}" from outside its body. ` +
    `Pass a value with the option { params: { ${key === name ? key : `${key}: ${name}`} } } and read it from the second argument: (item, { ${key} }) => …. ` +
    'Define helpers inside the function, and load modules there with await import()';
  return { ...failure, hint };
}
