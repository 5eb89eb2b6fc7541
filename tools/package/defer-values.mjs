// Rewrites a chunk of the bundle, so that it computes imports and schemas at their first use (ADR 34). A command uses few of them.

/** Rolldown writes the path of each module before its code. */
const moduleComment = /^\/\/ (\S+\.[cm]?js)$/gm;
const isOwn = (path) => /^(?:apps|libs|extensions|sdk)\//.test(path);

/** Calls `visit` for a node and for all nodes below it, each with its parent and its key there. */
function walk(node, visit, parent, key) {
  if (Array.isArray(node)) for (const child of node) walk(child, visit, parent, key);
  if (typeof node?.type !== 'string') return;
  visit(node, parent, key);
  for (const name in node) if (typeof node[name] === 'object') walk(node[name], visit, node, name);
}

const isImport = (init) => init.callee?.name === 'require' && typeof init.arguments[0]?.value === 'string';

/** Returns whether a value is expensive and has no side effects. `path` is the module that declares it. */
function mayDefer({ id: { name }, init }, path) {
  if (name === undefined || !init || /Function|Class|Literal|Identifier/.test(init.type)) return false;
  if (path === undefined) return isImport(init);
  // A variable `import_…` holds a CommonJS library.
  return path.startsWith('libs/foundation/contracts/') || (isOwn(path) && /Schema(?:\$\d+)?$|^import_/.test(name));
}

/** Returns the declarations at the top level that may be deferred, by name. */
function findCandidates(program, code) {
  const modules = [...code.matchAll(moduleComment)];
  const found = new Map();
  for (const statement of program.body) {
    if (statement.declarations?.length !== 1) continue;
    const [declarator] = statement.declarations;
    const path = modules.findLast(({ index }) => index < statement.start)?.[1];
    if (mayDefer(declarator, path)) found.set(declarator.id.name, { statement, ...declarator });
  }
  return found;
}

/** Returns the uses of the candidates. Removes each candidate that is assigned, or whose name another scope declares too. */
function findUses(program, candidates) {
  const uses = [];
  const exclude = (node) => candidates.get(node.name)?.id !== node && candidates.delete(node.name);
  walk(program, (node, parent, key) => {
    const isTarget = /^(?:Assignment|Update)Expression|^For(?:In|Of)/.test(parent?.type) && /left|argument/.test(key);
    if (/^(?:id|params?)$/.test(key) || (isTarget && node.type !== 'MemberExpression')) walk(node, exclude);
    const isName = /^(?:id|label)$/.test(key) || (/^(?:key|property)$/.test(key) && !parent.computed);
    if (node.type === 'Identifier' && !isName && candidates.has(node.name)) uses.push({ node, parent, key });
  });
  return uses.filter(({ node }) => candidates.has(node.name));
}

/** Returns the edits that turn a variable into a function. The loader decides in `require.ahead` when an import is loaded, if it runs. */
function rewriteDeclaration({ statement, id: { name }, init }) {
  const ahead = isImport(init) ? ` (require.ahead ?? require)(${init.arguments[0].raw});` : '';
  return [
    [statement.start, init.start, `var ${name}$value; function ${name}() { return ${name}$value ??= (`],
    [init.end, statement.end, `); }${ahead}`],
  ];
}

function rewriteUse({ node: { name, start, end }, parent }) {
  if (parent.type === 'AssignmentExpression' && parent.left.object?.name === 'exports') {
    const getter = `{ enumerable: true, get: ${name} }`;
    return [parent.start, parent.end, `Object.defineProperty(exports, "${parent.left.property.name}", ${getter})`];
  }
  return [start, end, parent.shorthand ? `${name}: ${name}()` : `(${name}())`];
}

/** Returns the new code of a chunk. `parse` returns its syntax tree (ESTree). Chunks with only libraries stay as they are. */
export function deferValues(code, parse) {
  if (![...code.matchAll(moduleComment)].some(([, path]) => isOwn(path))) return code;
  const program = parse(code);
  const candidates = findCandidates(program, code);
  const uses = findUses(program, candidates).map(rewriteUse);
  const edits = [...uses, ...[...candidates.values()].flatMap(rewriteDeclaration)];
  let result = '';
  let done = 0;
  for (const [start, end, text] of edits.sort((one, other) => one[0] - other[0])) {
    result = result + code.slice(done, start) + text;
    done = end;
  }
  return result + code.slice(done);
}
