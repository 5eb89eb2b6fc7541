// Generates the AsyncAPI document of the bus from the contracts and from their uses in the services (ADR 21).
import * as contracts from '../../../libs/foundation/contracts/dist/index.js';
import { listDeclarations, listUses } from './declarations.mjs';
import { SchemaCollector } from './schemas.mjs';
import { duties, headers, parameters, rules } from './texts.mjs';

const refer = (...path) => ({ $ref: `#/${path.join('/')}` });
/** The ID of a channel cannot contain the `*` that stands for the name of a service. */
const toId = (name) => name.replace('*', 'service');
const isRequest = ({ kind }) => kind === 'operation';
const isOfClients = ({ access }) => access.from === 'client';

/** Returns the subjects of a message by the IDs of their channels. Clients cannot address a node. */
function listSubjects(message) {
  const id = toId(message.name);
  const near = message.near === undefined || isOfClients(message) ? [] : [[`${id}.at-node`, message.near]];
  return [[id, message.subject], ...near];
}

function createChannel({ message, description, constant, file }, subject) {
  const id = toId(message.name);
  const address = `${subject.replace('*', '{service}')}.{sender}`;
  const names = [...address.matchAll(/\{(\w+)\}/g)].map(([, name]) => name);
  return {
    address,
    title: message.name,
    description,
    parameters: Object.fromEntries(names.map((name) => [name, refer('components', 'parameters', name)])),
    messages: { [id]: refer('components', 'messages', id) },
    'x-das-roles': { sender: message.access.from, receiver: message.access.to },
    'x-das-declaration': constant && { constant, file },
  };
}

/** The sender chooses the subject of a reply, so this channel has no address. */
const createReplyChannel = (id) => ({
  address: null,
  messages: { reply: refer('components', 'messages', `${id}.reply`), error: refer('components', 'messages', 'error') },
});

function listChannels(declaration) {
  const { message } = declaration;
  const id = toId(message.name);
  return [
    ...listSubjects(message).map(([channel, subject]) => [channel, createChannel(declaration, subject)]),
    ...(isRequest(message) ? [[`${id}.reply`, createReplyChannel(id)]] : []),
  ];
}

function listPayloads({ message }, schemas) {
  const id = toId(message.name);
  const create = (name, head, schema) => [
    name,
    { name, headers: head && refer('components', 'schemas', head), payload: schemas.add(schema) },
  ];
  if (!isRequest(message)) return [create(id, 'AnnouncementHeaders', message.body)];
  const [request, reply] = isOfClients(message)
    ? [undefined, 'ClientReplyHeaders']
    : ['RequestHeaders', 'ReplyHeaders'];
  return [create(id, request, message.request), create(`${id}.reply`, reply, message.reply)];
}

/** A service must answer the requests that others send, and publish the announcements that others receive, except its log. */
function isRequired(service, use, message, uses) {
  if (isRequest(message) !== (use === 'handles') || message === contracts.serviceLog) return false;
  const opposite = use === 'handles' ? 'sends' : 'handles';
  const hasPeer = [...uses].some(([other, its]) => other !== service && its[opposite].has(message.name));
  return hasPeer || isOfClients(message);
}

function listOperations(service, use, { message }, uses) {
  const action = use === 'handles' ? 'receive' : 'send';
  const operation = (channel, subject) => ({
    action,
    channel: refer('channels', channel),
    tags: [refer('components', 'tags', service)],
    bindings:
      action === 'receive' && message.queue && subject === message.subject ? { nats: { queue: service } } : undefined,
    reply: isRequest(message) ? { channel: refer('channels', `${toId(message.name)}.reply`) } : undefined,
    'x-das-required': isRequired(service, use, message, uses),
  });
  const subjects = listSubjects(message).slice(0, action === 'send' ? 1 : undefined);
  return subjects.map(([channel, subject]) => [`${service}.${action}.${channel}`, operation(channel, subject)]);
}

function listAllOperations(declarations) {
  const uses = listUses();
  return [...uses].flatMap(([service, own]) =>
    ['handles', 'sends'].flatMap((use) =>
      declarations
        .filter(({ message }) => own[use].has(message.name))
        .flatMap((declaration) => listOperations(service, use, declaration, uses)),
    ),
  );
}

function createComponents(declarations) {
  const schemas = new SchemaCollector();
  const codes = Object.entries(contracts.errorCodes).map(
    ([code, { status, title }]) => `\`${code}\` (${status}): ${title}`,
  );
  const error = {
    name: 'error',
    description: `A problem document (RFC 9457). \`type\` is \`urn:das-node:error:\` and the code. An unknown code counts as \`INTERNAL\`. The codes, with their \`status\` and \`title\`:\n\n- ${codes.join('\n- ')}`,
    headers: refer('components', 'schemas', 'ErrorHeaders'),
    payload: schemas.add(contracts.problemSchema),
  };
  const messages = Object.fromEntries(declarations.flatMap((one) => listPayloads(one, schemas)));
  const toTag = ([name, description]) => [name, { name, description, 'x-das-role': contracts.serviceRoles[name] }];
  const description = 'A `.creds` file of NATS, from `das cluster credential SERVICE NODE`.';
  return {
    tags: Object.fromEntries(Object.entries(duties).map(toTag)),
    parameters: Object.fromEntries(Object.entries(parameters).map(([name, text]) => [name, { description: text }])),
    securitySchemes: { credential: { type: 'asymmetricEncryption', description } },
    messages: { error, ...messages },
    schemas: { ...headers, ...schemas.types },
  };
}

const layout =
  'The ID of an operation is `SERVICE.receive.MESSAGE` or `SERVICE.send.MESSAGE`, from the view of that service. `components.tags` has the duties of each service with their timing. `x-das-roles` of a channel has the lowest roles that may send and receive its message.';

/** Returns the document as plain JSON data. */
export function createAsyncApi() {
  const declarations = listDeclarations();
  const security = [refer('components', 'securitySchemes', 'credential')];
  const document = {
    asyncapi: '3.0.0',
    // The document has the version of the subjects, so that a release does not change the document.
    info: { title: 'Messages between the services of DAS Node', version: 'v1', description: `${rules}\n\n${layout}` },
    defaultContentType: 'application/json',
    servers: { bus: { host: 'bus:4222', protocol: 'nats', description: 'The address in Docker Compose.', security } },
    operations: Object.fromEntries(listAllOperations(declarations)),
    channels: Object.fromEntries(declarations.flatMap(listChannels)),
    components: createComponents(declarations),
  };
  return JSON.parse(JSON.stringify(document));
}
