/** Distinguishes ES modules from CommonJS, and writes the small ES modules through which `import` reaches other values. */
import { compileFunction } from 'node:vm';

/** The parameters of the function in which Node.js runs a CommonJS module. */
export const commonJsNames = ['exports', 'require', 'module', '__filename', '__dirname'];

/** The property of `process` through which the generated modules reach the loader. */
export const bridgeKey = 'das.loader';
const bridge = `process[Symbol.for('${bridgeKey}')]`;
/** The name marks the stack frames of a generated module as frames of the worker. */
const head = "//# sourceURL=das:wrapper\nimport process from 'node:process';";

const moduleSyntax =
  /Cannot use import statement outside a module|Unexpected token 'export'|Cannot use 'import\.meta' outside a module|await is only valid|Unexpected reserved word|missing \) after argument list|Unexpected identifier|has already been declared/;

/** Returns whether code has syntax that only an ES module can use. Like Node.js, it reads this from the error of V8. */
export function hasModuleSyntax(code) {
  try {
    compileFunction(code, commonJsNames);
    return false;
  } catch (fault) {
    return moduleSyntax.test(String(fault?.message));
  }
}

/** Returns the source of the ES module `das`. Its named exports follow the object when a new part begins. */
export function writeDasModule(das) {
  const names = Object.keys(das).join(', ');
  return `${head}
const { das, values, listeners } = ${bridge};
export let { ${names} } = values;
export default das;
listeners.push(() => ({ ${names} } = values));`;
}

const itemNames = /\b(?:job|context|part|attempt|isRepeat|traceparent)\b/;
const staticImport = /\bimport\s*(?:[\w$]+(?:\s*,\s*|\s+))?(?:\{([^{}]*)\}\s*)?from\s*(['"])das\2/g;

/** Returns whether a module that imports `das` can reach a named export that differs between jobs. In doubt, returns true. */
export function mayBindJob(code) {
  const imports = [...code.matchAll(staticImport)];
  const mentions = code.match(/\b(?:from|import\s*\()\s*(['"`])das\1/g) ?? [];
  return (
    imports.length === 0 || mentions.length > imports.length || imports.some(([, names = '']) => itemNames.test(names))
  );
}

/**
 * Returns the source of an ES module that requires a file, and exports these names of it. The default export is `module.exports`, as in
 * Node.js.
 */
export function writeWrapper(path, names = []) {
  const exports = [...new Set(names)]
    .filter((name) => name !== 'default')
    .map((name) => JSON.stringify(name))
    .map((name, index) => `const value${index} = exported[${name}]; export { value${index} as ${name} };`);
  return `${head}
const exported = ${bridge}.require(${JSON.stringify(path)});
export default exported;
${exports.join('\n')}`;
}
