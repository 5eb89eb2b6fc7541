// Checks the AsyncAPI document. e2e/src/pages/messages.spec.ts compares it with the traffic of a cluster.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { it } from 'node:test';
import { DiagnosticSeverity, Parser } from '@asyncapi/parser';
import { listMessages, nodeRoleSchema, serviceRoles } from '../../libs/foundation/contracts/dist/index.js';

const text = readFileSync(new URL('../../docs/reference/asyncapi.json', import.meta.url), 'utf8');
const { channels, operations, components } = JSON.parse(text);

it('is valid for the parser of AsyncAPI, without a warning', { timeout: 300_000 }, async () => {
  const { document, diagnostics } = await new Parser().parse(text);
  const problems = diagnostics.filter(({ severity }) => severity <= DiagnosticSeverity.Warning);
  assert.deepEqual(
    problems.map(({ path, message }) => `${path.join('/')}: ${message}`),
    [],
  );
  assert.equal(document.operations().length, Object.keys(operations).length);
});

it('describes every message that the permissions know', () => {
  const described = Object.values(channels).flatMap(({ title, description }) => (description ? title : []));
  assert.deepEqual(new Set(described), new Set(listMessages().map(({ name }) => name)));
});

/** Returns the name of each field whose content the schema leaves open. */
function listOpenFields(schema, field) {
  if (typeof schema !== 'object') return [];
  const { properties, items, additionalProperties, anyOf, oneOf, allOf, type } = schema;
  const inner = [items, additionalProperties, anyOf, oneOf, allOf].flat().filter(Boolean);
  const isOpen =
    [undefined, 'object', 'array'].includes(type) && !properties && !schema.$ref && !schema.enum && inner.length === 0;
  return [
    ...(isOpen ? [field] : []),
    ...inner.flatMap((one) => listOpenFields(one, field)),
    ...Object.entries(properties ?? {}).flatMap(([name, one]) => listOpenFields(one, name)),
  ];
}

it('leaves only the values of users open', () => {
  const schemas = [
    ...Object.values(components.schemas),
    ...Object.values(components.messages).map((one) => one.payload),
  ];
  const open = new Set(schemas.flatMap((schema) => listOpenFields(schema, 'the payload')));
  assert.deepEqual(open, new Set(['callerContext', 'context', 'items', 'metadata', 'params', 'value', 'values']));
});

it('gives each service the lowest role that permits its messages', () => {
  const exceptions = [
    // The results-store of the node sends it too.
    'membership.send.store.register-node',
    // Only a server machine sends it, which needs the files of the authority anyway.
    'job-splitter.send.store.admit-node',
    // The executor shares the client of the store with the job-splitter, and never calls this method.
    'executor.send.store.list-jobs',
  ];
  for (const [service, role] of Object.entries(serviceRoles)) {
    const own = Object.entries(operations).filter(([id]) => id.startsWith(`${service}.`) && !exceptions.includes(id));
    const needed = own.map(([id, { action, channel }]) => {
      const { sender, receiver } = channels[channel.$ref.split('/').at(-1)]['x-das-roles'];
      return { id, rank: nodeRoleSchema.options.indexOf(action === 'send' ? sender : receiver) };
    });
    const [highest] = needed.sort((one, other) => other.rank - one.rank);
    assert.equal(nodeRoleSchema.options[highest.rank], role, highest.id);
  }
});
