// Generates the lists of docs/reference/messages.md from the AsyncAPI document.
import { toAnchor } from '../../docs/.vitepress/anchor.mjs';
import { rules } from './asyncapi/texts.mjs';
import { formatFields, formatType } from './fields.mjs';
import { formatFacts, formatSentence, formatText, joinBlocks } from './markdown.mjs';

/** With this depth, a list shows all nested fields. */
const anyDepth = -Infinity;

const getName = ({ $ref }) => $ref.split('/').at(-1);
const formatParagraphs = (text) => text.split('\n\n').map(formatText);

/** Returns the operations with their service and channel. The second subject of a request is omitted. */
const listOperations = ({ operations, channels }) =>
  Object.entries(operations)
    .filter(([id]) => !id.endsWith('.at-node'))
    .map(([, one]) => ({ ...one, service: getName(one.tags[0]), channel: channels[getName(one.channel)] }));

function formatSchema(label, schema) {
  if (schema.$ref !== undefined || schema.allOf !== undefined) return `${label} is ${formatType(schema)}.`;
  const fields = formatFields(schema, anyDepth);
  return fields === '' ? `${label} has no fields.` : [`${label}:`, fields];
}

function formatMessage([id, channel], { channels, components: { messages } }, operations) {
  const own = operations.filter((one) => one.channel === channel);
  const listServices = (action) => own.flatMap((one) => (one.action === action ? one.service : [])).join(', ');
  const { constant, file } = channel['x-das-declaration'];
  const reply = messages[`${id}.reply`];
  const addresses = [channel, channels[`${id}.at-node`]].filter(Boolean).map(({ address }) => `\`${address}\``);
  return [
    `### \`${channel.title}\``,
    formatFacts({ 'Handled by': listServices('receive'), 'Sent by': listServices('send') }),
    formatParagraphs(channel.description),
    formatFacts({
      Kind: reply ? 'request' : 'announcement',
      Subject: addresses.join(' or '),
      'Queue group': own.find(({ bindings }) => bindings)?.bindings.nats.queue,
      'Lowest role of the sender': channel['x-das-roles'].sender,
      Declaration: `[\`${constant}\`](../../${file})`,
    }),
    formatSchema(reply ? 'The request' : 'The announcement', messages[id].payload),
    reply && formatSchema('The reply', reply.payload),
  ];
}

function formatService({ name, description, 'x-das-role': role }, operations) {
  const formatLink = ({ channel: { title, 'x-das-declaration': isInternal } }) =>
    `[\`${title}\`](${isInternal ? '' : 'nats.md'}#${toAnchor(title)})`;
  const formatList = (label, action, isRequired) => {
    const found = operations.filter((one) => one.service === name && one.action === action);
    return formatFacts({
      [label]: found
        .filter((one) => one['x-das-required'] === isRequired)
        .map(formatLink)
        .join(', '),
    });
  };
  return [
    `## ${name}`,
    description,
    formatFacts({ 'Role of its credential': role }),
    formatList('Must answer', 'receive', true),
    formatList('Must publish', 'send', true),
    formatList('Also handles', 'receive', false),
    formatList('Also sends', 'send', false),
  ];
}

/** Returns the names of the types that these values use, directly or through other types. */
function listUsedTypes(values, schemas) {
  const find = (value) => [...JSON.stringify(value).matchAll(/#\/components\/schemas\/(\w+)/g)].map(([, name]) => name);
  const names = new Set(find(values));
  for (const name of names) for (const inner of find(schemas[name])) names.add(inner);
  return [...names].sort();
}

/** Returns the page of the messages. The requests of clients have their own page. */
export function formatMessages(document) {
  const { tags, messages, schemas } = document.components;
  const operations = listOperations(document);
  const internal = Object.entries(document.channels).filter(([id, one]) => one['x-das-declaration'] && id in messages);
  const shown = ['error', ...internal.flatMap(([id]) => [id, `${id}.reply`])].map((id) => messages[id]);
  const types = listUsedTypes(shown, schemas);
  const formatTypes = (isHeader) =>
    types
      .filter((name) => name.endsWith('Headers') === isHeader)
      .map((name) => [`### ${name}`, formatSentence(schemas[name].description), formatFields(schemas[name], anyDepth)]);
  return joinBlocks(
    ['## Rules', rules],
    Object.values(tags).map((tag) => formatService(tag, operations)),
    '## Headers',
    `The payload of an error reply is ${formatType(messages.error.payload)}, with one of the [codes](errors.md).`,
    formatTypes(true),
    ['## Messages', internal.map((entry) => formatMessage(entry, document, operations))],
    ['## Types', formatTypes(false)],
  );
}
