// Generates docs/reference/messages.md from the declarations of the messages, and from their uses in the services.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { globSync } from 'tinyglobby';
import ts from 'typescript';
import { z } from 'zod';
import { toAnchor } from '../../docs/.vitepress/anchor.mjs';
import * as contracts from '../../libs/foundation/contracts/dist/index.js';
import { formatFields } from './fields.mjs';
import { formatFacts, formatText, joinBlocks } from './markdown.mjs';
import { findMessageUses, listModules } from './message-uses.mjs';

const root = join(import.meta.dirname, '../..');
/** With this depth, a list has no nested fields. The declaration of a message shows them. */
const flatDepth = 3;

const introduction = `# Messages between the services

This page lists the messages that each service handles and sends. Use it to [replace a service](../guides/cluster/services.md#replace-a-service), as the [example election](../../examples/lease-election/README.md) does. These messages [can change in any release](stability.md). Clients use the [API over NATS](nats.md) instead.

- **Requests** have one reply. The sender repeats a request if no reply arrives, so its handler must be idempotent.
- **Announcements** have no reply, and arrive at most once.
- **Subjects.** \`{node}\` is the name of the receiving node. On the bus, the name of the sending node follows each subject.
- **Fields.** A field in bold is required. The declaration of a message also has its nested fields.
- **In code**, import the declaration from \`@das/contracts\`, and pass it to the [bus](../../libs/foundation/messaging/src/ports/service-bus.ts) of the service, or to the decorators \`@HandlesRequest\` and \`@HandlesAnnouncement\`.

The lists come from the code of the services. They include messages that a service sends only in rare situations, or that one of its shared classes can send. A replacement must handle the requests that other services send to it, and send the announcements that they handle. It can omit the messages that only instances of the same service exchange.`;

const commonNote =
  '`runMain` of `@das/platform` provides these messages, also for a replacement. `*` stands for the name of a service.';

/** Returns the source file and the JSDoc comment of each constant of the contracts, by the name of the constant. */
function readDeclarations() {
  const files = globSync('libs/foundation/contracts/src/**/*.ts', { cwd: root, ignore: ['**/*.spec.ts'] }).sort();
  const entries = files.flatMap((file) => {
    const text = readFileSync(join(root, file), 'utf8');
    const { statements } = ts.createSourceFile(file, text, ts.ScriptTarget.Latest, true);
    const constants = statements.filter((one) =>
      /\bdefine\w*(?:Operation|Announcement)\(/.test(text.slice(one.pos, one.end)),
    );
    return constants.filter(ts.isVariableStatement).map(({ declarationList, jsDoc }) => {
      const comment = ts.getTextOfJSDocComment(jsDoc?.at(-1)?.comment) ?? '';
      return [declarationList.declarations[0].name.text, { file, comment }];
    });
  });
  return new Map(entries);
}

/** Returns the messages between services, each with the name of its constant. The requests of clients have their own page. */
function listDeclaredMessages() {
  const declarations = readDeclarations();
  const ofServices = { defineHealth: contracts.defineHealth('*'), defineRecentLog: contracts.defineRecentLog('*') };
  return Object.entries({ ...contracts, ...ofServices })
    .filter(([constant, value]) => declarations.has(constant) && typeof value.subject === 'string')
    .map(([constant, message]) => ({ constant, message, ...declarations.get(constant) }));
}

function formatSchema(label, schema) {
  const json = z.toJSONSchema(schema, { io: 'input', target: 'openapi-3.0', unrepresentable: 'any' });
  const fields = formatFields(json, flatDepth);
  return fields === '' ? `${label} has no fields.` : [`${label}:`, fields];
}

function formatDeclaration({ constant, message, file, comment }) {
  const facts = { Kind: message.kind === 'operation' ? 'request' : 'announcement', Subject: `\`${message.subject}\`` };
  return [
    formatText(comment.replaceAll(/\{@link (\S+?) ?\}/g, '`$1`')),
    formatFacts({ ...facts, Declaration: `[\`${constant}\`](../../${file})` }),
    message.kind === 'operation'
      ? [formatSchema('The request', message.request), formatSchema('The reply', message.reply)]
      : formatSchema('The announcement', message.body),
  ];
}

function formatMessage(name, declared, services) {
  const listServices = (use) =>
    services
      .filter(({ uses }) => uses[use].has(name))
      .map(({ title }) => title)
      .join(', ');
  return [
    `### \`${name}\``,
    formatFacts({ 'Handled by': listServices('handles'), 'Sent by': listServices('sends') }),
    declared.filter(({ message }) => message.name === name).map(formatDeclaration),
  ];
}

function formatService({ title, note, uses }, internalNames) {
  const formatLink = (name) => `[\`${name}\`](${internalNames.includes(name) ? '' : 'nats.md'}#${toAnchor(name)})`;
  const formatList = (names) => [...names].sort().map(formatLink).join(', ');
  return [`## ${title}`, note, `**Handles:** ${formatList(uses.handles)}`, `**Sends:** ${formatList(uses.sends)}`];
}

/** Returns the page of the messages. */
export function formatMessages() {
  const findUses = (...entries) => findMessageUses(entries.flatMap((entry) => listModules(join(root, entry))));
  const extensions = { executor: ['libs/workspace/workspace-executor/dist/workspace.module.js'] };
  const listEntries = (service) => [`apps/${service}/dist/service.js`, ...(extensions[service] ?? [])];
  const services = [
    ...contracts.serviceNames.map((title) => ({ title, uses: findUses(...listEntries(title)) })),
    { title: 'every service', note: commonNote, uses: findUses('libs/foundation/platform/dist/service/run-main.js') },
  ];
  const declared = listDeclaredMessages();
  const names = [...new Set(declared.map(({ message }) => message.name))].sort();
  return joinBlocks(
    introduction,
    services.map((service) => formatService(service, names)),
    '## Messages',
    names.map((name) => formatMessage(name, declared, services)),
  );
}
