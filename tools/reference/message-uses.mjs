// Finds the messages that a program handles and sends, by reading its compiled modules. A running service would show only the messages that
// it happens to send. e2e/src/pages/messages.spec.ts compares the result with running services (ADR 21).
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import ts from 'typescript';
import { isMessage } from '../../libs/foundation/contracts/dist/bus/permissions.js';
import * as contracts from '../../libs/foundation/contracts/dist/index.js';

/** The functions and decorators that receive the message in their argument. Every other function sends it. */
const receivers = new Set(['HandlesRequest', 'HandlesAnnouncement', 'Serves', 'handle', 'subscribe', 'listen', 'on']);

/** The services share many modules, and each of them is read only once. */
function cacheResults(compute) {
  const results = new Map();
  return (file) => {
    if (!results.has(file)) results.set(file, compute(file));
    return results.get(file);
  };
}

const parseModule = cacheResults((file) =>
  ts.createSourceFile(file, readFileSync(file, 'utf8'), ts.ScriptTarget.Latest, true),
);

function listDescendants(node, found = []) {
  found.push(node);
  ts.forEachChild(node, (child) => void listDescendants(child, found));
  return found;
}

const resolveModule = (from, specifier) => createRequire(from).resolve(specifier);
const isFollowed = (specifier) => /^(?:\.|@das\/(?!contracts))/.test(specifier);
const getOriginalName = (element) => (element.propertyName ?? element.name).text;

/** Returns the module that declares an export. Otherwise, an import of one function would count as the use of its whole library. */
function findDeclaringModule(file, name) {
  for (const statement of parseModule(file).statements) {
    const declarations = statement.declarationList?.declarations ?? [statement];
    if (declarations.some((one) => one.name?.text === name)) return file;
    if (!ts.isExportDeclaration(statement)) continue;
    const { exportClause, moduleSpecifier } = statement;
    const element = exportClause?.elements?.find((one) => one.name.text === name);
    if (exportClause !== undefined && element === undefined) continue;
    if (moduleSpecifier === undefined) return file;
    if (!isFollowed(moduleSpecifier.text)) continue;
    const target = resolveModule(file, moduleSpecifier.text);
    const found = findDeclaringModule(target, element === undefined ? name : getOriginalName(element));
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Returns the modules that one node of the syntax tree imports, with `import … from` or with `import()`. */
function listImportedModules(file, node) {
  const isCall = ts.isCallExpression(node) && node.expression.kind === ts.SyntaxKind.ImportKeyword;
  if (!isCall && !ts.isImportDeclaration(node)) return [];
  const specifier = (isCall ? node.arguments[0] : node.moduleSpecifier).text ?? '';
  if (!isFollowed(specifier)) return [];
  const target = resolveModule(file, specifier);
  const elements = node.importClause?.namedBindings?.elements;
  return elements?.flatMap((element) => findDeclaringModule(target, getOriginalName(element)) ?? []) ?? [target];
}

const listImports = cacheResults((file) =>
  listDescendants(parseModule(file)).flatMap((node) => listImportedModules(file, node)),
);

/** Returns the modules of this repository that an entry point uses. */
export function listModules(entry) {
  const files = new Set([entry]);
  for (const file of files) for (const imported of listImports(file)) files.add(imported);
  return [...files];
}

/** Returns the values that a module imports from the contracts, by their names in that module. */
function readImportedContracts({ statements }) {
  const imports = statements.filter(
    (one) => ts.isImportDeclaration(one) && one.moduleSpecifier.text === '@das/contracts',
  );
  const elements = imports.flatMap(({ importClause }) => importClause?.namedBindings?.elements ?? []);
  return new Map(elements.map((element) => [element.name.text, contracts[getOriginalName(element)]]));
}

const namesOfServices = new Set(contracts.listMessages().flatMap(({ name }) => (name.startsWith('*.') ? name : [])));

/** Returns the message of an export of the contracts. A function such as `defineHealth` defines one for each service, here for `*`. */
export function toMessage(value) {
  if (typeof value !== 'function') return isMessage(value) ? value : undefined;
  const message = /^define/.test(value.name) && value.length === 1 ? value('*') : undefined;
  return namesOfServices.has(message?.name) ? message : undefined;
}

/** Returns the message for which an expression stands: `getLeader`, `api.getJob` or `defineHealth(…)`. */
function findMessage(node, imported) {
  const evaluate = (part) => (ts.isIdentifier(part) && part.parent.name !== part ? imported.get(part.text) : undefined);
  if (ts.isPropertyAccessExpression(node) && evaluate(node.expression) === contracts.api)
    return contracts.api[node.name.text].bus;
  const called = ts.isCallExpression(node) ? evaluate(node.expression) : undefined;
  if (typeof called === 'function') return toMessage(called);
  return isMessage(evaluate(node)) ? evaluate(node) : undefined;
}

/** Returns `handles` or `sends`. Returns undefined if the code only reads a property of the message, or lists it for a comparison. */
function classifyUse({ parent }, message) {
  if (ts.isImportSpecifier(parent) || ts.isPropertyAccessExpression(parent) || ts.isArrayLiteralExpression(parent))
    return undefined;
  // A receiver copies a message to insert its own address into the subject.
  if (ts.isSpreadAssignment(parent)) return 'handles';
  const callee = ts.isCallExpression(parent) ? (parent.expression.name ?? parent.expression).text : undefined;
  if (receivers.has(callee)) return 'handles';
  // No service sends the requests of clients. It names them for other reasons, for example to offer them over gRPC.
  return message.access.from === 'client' ? undefined : 'sends';
}

/** Returns the names of the messages that these modules handle and send. */
export function findMessageUses(files) {
  const uses = { handles: new Set(), sends: new Set() };
  for (const source of files.map(parseModule)) {
    const imported = readImportedContracts(source);
    for (const node of listDescendants(source)) {
      const message = findMessage(node, imported);
      const use = message && classifyUse(node, message);
      if (use !== undefined) uses[use].add(message.name);
    }
  }
  return uses;
}
