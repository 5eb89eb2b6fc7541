// @isolated Jest finds a snapshot by the name of the test file.
import * as contracts from '../index.js';
import { nodeRoleSchema } from '../values/node-credential.js';
import { isMessage, listMessages, listPermissions } from './permissions.js';

const { options: nodeRoles } = nodeRoleSchema;
const roles = [...nodeRoles, 'client'] as const;

describe('listPermissions', () => {
  it('knows every message that the library exports', () => {
    const known = new Set(listMessages());
    const exported = Object.values<unknown>(contracts).filter(isMessage);
    expect(exported.filter((message) => !known.has(message)).map(({ name }) => name)).toEqual([]);
  });

  it.each(roles)('lets the role %s send only in its own name, except for replies of control nodes', (role) => {
    const others = listPermissions(role).publish.filter((subject) => !subject.endsWith('.{{name()}}'));
    expect(others).toEqual(['worker', 'client'].includes(role) ? [] : ['_INBOX.>']);
  });

  it('lets no node send the requests of clients, and no client send anything else', () => {
    const ofClients = listPermissions('client').publish;
    expect(listPermissions('authority').publish.filter((subject) => ofClients.includes(subject))).toEqual([]);
  });

  it('lets a worker send on no subject of a message that is reserved for other roles, whatever its name is', () => {
    const toElements = (subject: string) => subject.replace(/\{\{name\(\)\}\}|\{\w+\}/g, '*').split('.');
    const overlap = (one: string[], other: string[]) =>
      one.length === other.length && one.every((element, at) => [element, '*'].includes(other[at]!) || element === '*');
    const permitted = listPermissions('worker').publish.map(toElements);
    const forgeable = listMessages()
      .filter(({ access }) => access.from !== 'worker')
      .flatMap((message) => [message.subject, ...('near' in message && message.near ? [message.near] : [])])
      .filter((subject) => permitted.some((pattern) => overlap(pattern, toElements(`${subject}.*`))));
    expect(forgeable).toEqual([]);
  });

  // A change of this snapshot changes what a stolen credential can do.
  it('gives a worker only the reviewed subjects', () => {
    expect(listPermissions('worker')).toMatchSnapshot();
  });

  it('reserves the requests to the store and to the authority for the nodes that handle them', () => {
    const listReceivers = (subject: string) =>
      roles.filter((role) => listPermissions(role).subscribe.includes(subject));
    expect(listReceivers('das.v1.store.commit-part.*')).toEqual(['authority']);
    expect(listReceivers('das.v1.objects.put.*')).toEqual(['authority']);
    expect(listReceivers('das.v1.jobs.submit.*')).toEqual(['control', 'authority']);
    expect(listPermissions('control').subscribe.filter((subject) => subject.includes('.authority.'))).toEqual([]);
  });
});
