/** Removes the types from TypeScript. The worker does this itself, because only workers may parse the code of users. */
import { compileFunction } from 'node:vm';

/** The compiler. It is loaded when the first TypeScript file is needed. */
let compiler;

export const isTypeScript = (filename) => /\.[cm]?ts$/.test(filename);

/** Loads the compiler. Must be awaited before {@link withoutTypes} is called. */
export async function needTypeScript(channel) {
  compiler ??= evaluated('typescript', await channel.fetch('typescript'));
}

/** Evaluates the text of a CommonJS library and returns its exports. */
export function evaluated(name, text) {
  const module = { exports: {} };
  const names = ['exports', 'module', 'require', '__dirname'];
  const require = (specifier) => process.getBuiltinModule?.(specifier) ?? builtins[specifier.replace(/^node:/, '')];
  compileFunction(text, names, { filename: `das:${name}` })(module.exports, module, require, '/');
  return module.exports;
}
import util from 'node:util';
const builtins = { util };

/**
 * Returns {code, map}. Usually only replaces the types by blanks. All positions then stay the same, and no source map is needed. If the
 * text contains enums, namespaces or parameter properties, compiles it and returns a source map in `map`.
 * @throws SyntaxError, whose `place` is the position of the error.
 */
export function withoutTypes(filename, text) {
  try {
    return { code: compiler.transformSync(text, { mode: 'strip-only', filename }).code };
  } catch (fault) {
    if (fault?.code !== 'UnsupportedSyntax') throw syntaxError(fault);
  }
  try {
    return compiler.transformSync(text, { mode: 'transform', filename, sourceMap: true });
  } catch (fault) {
    throw syntaxError(fault);
  }
}

function syntaxError(fault) {
  const place = { line: fault?.startLine ?? 1, column: (fault?.startColumn ?? 0) + 1 };
  return Object.assign(new SyntaxError(String(fault?.message ?? fault)), { place });
}
