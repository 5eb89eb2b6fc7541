// Lists the messages of the bus with their descriptions, and the services that use them.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { globSync } from 'tinyglobby';
import ts from 'typescript';
import * as contracts from '../../../libs/foundation/contracts/dist/index.js';
import { findMessageUses, listModules, toMessage } from '../message-uses.mjs';

const root = join(import.meta.dirname, '../../..');

/** Returns the text of a JSDoc comment, with a paragraph for its errors. */
function readComment({ comment, tags = [] } = {}) {
  const errors = tags.filter(({ tagName }) => tagName.text === 'throws');
  const texts = errors.map((tag) => `Error replies: ${ts.getTextOfJSDocComment(tag.comment).replace(/^Fault /, '')}`);
  return [ts.getTextOfJSDocComment(comment), ...texts].filter(Boolean).join('\n\n');
}

function readDeclarations() {
  const files = globSync('libs/foundation/contracts/src/**/*.ts', { cwd: root, ignore: ['**/*.spec.ts'] }).sort();
  return files.flatMap((file) => {
    const text = readFileSync(join(root, file), 'utf8');
    const { statements } = ts.createSourceFile(file, text, ts.ScriptTarget.Latest, true);
    const isDeclaration = ({ pos, end }) => /\bdefine(?!Api)\w*(?:Operation|Announcement)\(/.test(text.slice(pos, end));
    return statements
      .filter((one) => ts.isVariableStatement(one) && isDeclaration(one))
      .map(({ declarationList, jsDoc }) => {
        const constant = declarationList.declarations[0].name.text;
        return { constant, file, message: toMessage(contracts[constant]), description: readComment(jsDoc?.at(-1)) };
      });
  });
}

function listClientRequests() {
  const pages = 'With the header das-next, the payload is one page of NDJSON. On the last page, the header is omitted.';
  return Object.values(contracts.api).flatMap(({ bus, summary, paged }) =>
    bus === undefined ? [] : { message: bus, description: paged ? `${summary} ${pages}` : summary },
  );
}

/** Returns one entry for each name of a message. Only the messages between services have `constant` and `file`. */
export function listDeclarations() {
  const internal = readDeclarations().filter(({ message }) => message !== undefined);
  const names = new Map(internal.map(({ constant, message }) => [constant, message.name]));
  // A reader in another language knows messages only by their names.
  const rename = (text) =>
    text.replaceAll(/\{@link (\S+?) ?\}|`(\w+)`/g, (_, link, code) => {
      const isConstant = link !== undefined || /[A-Z]/.test(code);
      return `\`${(isConstant && names.get(link ?? code)) || (link ?? code)}\``;
    });
  const byName = new Map();
  for (const one of [...internal, ...listClientRequests()]) {
    // A second declaration of a name addresses one node, for which the first one already has a subject.
    const first = byName.get(one.message.name);
    const description = [first?.description, rename(one.description)].filter(Boolean).join('\n\n');
    byName.set(one.message.name, { ...(first ?? one), description });
  }
  return [...byName.keys()].sort().map((name) => byName.get(name));
}

/** Returns for each service the names of the messages that it `handles` and `sends`. `every-service` has those that all six share. */
export function listUses() {
  const findUses = (...entries) => findMessageUses(entries.flatMap((entry) => listModules(join(root, entry))));
  const extensions = {
    executor: ['extensions/workspace/workspace-executor/dist/workspace.module.js'],
    'job-splitter': ['extensions/workspace/workspace-api/dist/workspace-api.module.js'],
  };
  const findOwn = (service) => findUses(`apps/${service}/dist/service.js`, ...(extensions[service] ?? []));
  return new Map([
    ...contracts.serviceNames.map((service) => [service, findOwn(service)]),
    ['every-service', findUses('libs/foundation/platform/dist/service/run-main.js')],
  ]);
}
