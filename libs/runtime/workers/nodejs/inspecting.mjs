/** Parses a script without running it. Returns which functions of a job (`map`, `reduce` …) it exports, or its first syntax error. */
import { compileAlone } from './compiler.mjs';
import { isTypeScript } from './hooks.mjs';
import { loadLibrary } from './libraries.mjs';
import { definedAmong } from './script.mjs';

const textChars = 300;
/** Maximum length of a message (characters). A message can contain a long name from the script. */
const messageChars = 1_000;

export function inspectScript(channel, { filename, text }) {
  const acorn = loadLibrary(channel, 'acorn');
  const ts = isTypeScript(filename) ? loadLibrary(channel, 'typescript') : undefined;
  let script = { code: text, locate: (position) => position };
  try {
    if (ts !== undefined) script = compileAlone(ts, text);
    const names = new Set();
    const { body } = parse(acorn, filename, script.code);
    collect(body, names);
    const params = findParams(body, script.locate);
    return { functions: definedAmong(names), ...(params && { params }) };
  } catch (thrown) {
    return { fault: faultOf(thrown, text, script.locate) };
  }
}

/**
 * Parses the code as an ES module. If that fails and the file name permits it, also tries CommonJS. If both fail, throws the syntax error
 * of the format that the code more likely has.
 */
function parse(acorn, filename, code) {
  const options = { ecmaVersion: 'latest', locations: true, allowHashBang: true };
  const asModule = () => acorn.parse(code, { ...options, sourceType: 'module' });
  const asScript = () =>
    acorn.parse(code, {
      ...options,
      sourceType: 'script',
      allowReturnOutsideFunction: true,
      allowNewTargetOutsideFunction: true,
    });
  if (/\.m[jt]s$/.test(filename)) return asModule();
  if (filename.endsWith('.cjs')) return asScript();
  try {
    return asModule();
  } catch (fault) {
    try {
      return asScript();
    } catch (other) {
      throw /'import' and 'export'|import\.meta/.test(other.message) ? fault : other;
    }
  }
}

function faultOf(thrown, text, locate) {
  const position = thrown.loc && locate(thrown.loc);
  const place = thrown.place ?? (position && { line: position.line, column: position.column + 1 });
  const { line, column } = place ?? { line: 1, column: 1 };
  const message =
    thrown instanceof RangeError ? 'nested too deeply' : String(thrown.message).replace(/ \(\d+:\d+\)$/, '');
  const shown = text.split('\n')[line - 1] ?? '';
  const kind = thrown instanceof SyntaxError ? 'SyntaxError: ' : '';
  return { line, column, text: shown.slice(0, textChars), message: `${kind}${message}`.slice(0, messageChars) };
}

/** Returns the value of the exported constant PARAMS, which describes the parameters of the script. */
function findParams(body, locate) {
  for (const { declaration } of body)
    for (const { id, init } of declaration?.declarations ?? [])
      if (id.name === 'PARAMS' && init) return { line: locate(init.loc.start).line, value: readLiteral(init) };
  return undefined;
}

/** Returns the value of a literal. @throws an error with the position of the node if the value depends on other code. */
function readLiteral(node) {
  if (node.type === 'Literal' && !node.regex && !node.bigint) return node.value;
  if (node.type === 'UnaryExpression' && node.operator === '-') return -readLiteral(node.argument);
  if (node.type === 'ArrayExpression') return node.elements.map((element) => readLiteral(element));
  if (node.type === 'ObjectExpression' && node.properties.every(({ key, computed }) => key && !computed))
    return Object.fromEntries(node.properties.map(({ key, value }) => [key.name ?? key.value, readLiteral(value)]));
  const message = 'PARAMS can only contain literal values, because it is read without running the script';
  throw Object.assign(new Error(message), { loc: node.loc.start });
}

/**
 * Collects the names that a module exports, or that CommonJS code assigns to `exports`. Finds only names that are visible in the source.
 * Also searches `if`, `try` and blocks at the top level.
 */
function collect(statements, names) {
  const objects = new Map();
  for (const node of statements) {
    const { kind, declarations = [] } = node.declaration ?? node;
    // A variable that begins as null usually gets its value later.
    for (const { id, init } of declarations)
      if (id.type === 'Identifier' && init && (kind === 'const' || init.raw !== 'null')) objects.set(id.name, init);
  }
  const seen = { names, objects };
  for (const node of statements) statement(node, seen);
}

function statement(node, seen) {
  switch (node?.type) {
    case 'ExportNamedDeclaration':
      for (const { exported, local } of node.specifiers)
        addExport(exported.name ?? exported.value, node.source ? undefined : local, seen);
      return declared(node.declaration, seen);
    case 'ExportAllDeclaration':
      return void (node.exported && seen.names.add(node.exported.name ?? node.exported.value));
    case 'ExportDefaultDeclaration':
      return members(node.declaration, seen);
    case 'ExpressionStatement':
      return expression(node.expression, seen);
    case 'VariableDeclaration':
      return node.declarations.forEach(({ init }) => expression(init, seen));
    case 'BlockStatement':
      return node.body.forEach((inner) => statement(inner, seen));
    case 'IfStatement':
      statement(node.consequent, seen);
      return statement(node.alternate, seen);
    case 'TryStatement':
      return [node.block, node.handler?.body, node.finalizer].forEach((inner) => statement(inner, seen));
  }
}

const literalTypes = new Set([
  'Literal',
  'TemplateLiteral',
  'UnaryExpression',
  'BinaryExpression',
  'ArrayExpression',
  'ObjectExpression',
]);

/** Adds an exported name, unless its value is a literal or a calculation, which is no function. `value` is undefined if it is unknown. */
function addExport(name, value, seen) {
  const known = value?.type === 'Identifier' ? seen.objects.get(value.name) : value;
  if (!literalTypes.has(known?.type)) seen.names.add(name);
}

function declared(node, seen) {
  if (!node) return;
  if (node.type !== 'VariableDeclaration') return void seen.names.add(node.id.name);
  for (const { id } of node.declarations) {
    if (id.type === 'Identifier') addExport(id.name, id, seen);
    else bound(id, seen.names);
  }
}

function bound(pattern, names) {
  if (pattern?.type === 'Identifier') names.add(pattern.name);
  for (const part of pattern?.properties ?? pattern?.elements ?? [])
    bound(part?.value ?? part?.argument ?? part, names);
  if (pattern?.type === 'AssignmentPattern') bound(pattern.left, names);
}

/**
 * Collects the names that an expression exports: with `module.exports = {…}`, with `exports.map = …`, or with a call of Object.assign or
 * Object.defineProperty for one of these objects. An expression can contain several of these forms.
 */
function expression(node, seen) {
  if (node?.type === 'SequenceExpression') return node.expressions.forEach((inner) => expression(inner, seen));
  if (node?.type === 'CallExpression') return called(node, seen);
  if (node?.type !== 'AssignmentExpression') return;
  if (isExports(node.left)) members(node.right, seen);
  else if (node.left.type === 'MemberExpression' && isExports(node.left.object)) {
    const name = nameOf(node.left.property, node.left.computed);
    if (name === 'default') members(node.right, seen);
    else addExport(name, node.right, seen);
  }
  expression(node.right, seen);
}

function called({ callee, arguments: given }, seen) {
  if (callee.type !== 'MemberExpression' || callee.object.name !== 'Object' || !isExports(given[0])) return;
  if (callee.property.name === 'assign') given.slice(1).forEach((part) => members(part, seen));
  if (callee.property.name === 'defineProperty' && given[1]?.type === 'Literal') seen.names.add(given[1].value);
}

const isExports = (node) =>
  node?.name === 'exports' ||
  (node?.type === 'MemberExpression' &&
    node.object.name === 'module' &&
    nameOf(node.property, node.computed) === 'exports');

const nameOf = (node, computed) => (computed ? node.value : (node.name ?? node.value));

/** Collects the names in an object literal. If `node` is the name of a constant, uses the object literal that the constant contains. */
function members(node, seen, depth = 0) {
  if (node?.type === 'Identifier' && depth < 3) return members(seen.objects.get(node.name), seen, depth + 1);
  if (node?.type === 'AssignmentExpression') return members(node.right, seen, depth);
  if (node?.type === 'CallExpression' || node?.type === 'TSAsExpression')
    return node.arguments?.slice(0, 1).forEach((part) => members(part, seen, depth + 1));
  if (node?.type === 'ClassDeclaration' || node?.type === 'ClassExpression') return;
  for (const part of node?.properties ?? []) {
    if (part.type === 'SpreadElement') members(part.argument, seen, depth + 1);
    else addExport(nameOf(part.key, part.computed), part.value, seen);
  }
}
