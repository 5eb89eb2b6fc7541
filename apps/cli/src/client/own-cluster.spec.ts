import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { getJoinHome, getStateFile, identifyMachine, updateHomeRecord } from '@das/cluster-home';
import { createTestFolder } from '@das/testing/folder';
import { listOwnNodes } from './own-cluster.js';

describe('the own nodes of a submitter', () => {
  const rest = 'http://127.0.0.1:7000';
  let home: string;
  beforeEach(() => (home = createTestFolder()));
  const list = (urls: string[], ca?: string) => listOwnNodes({ urls, ca }, { home }, { env: {}, cwd: home });

  it('are all nodes of the home, if the client talks to one of them', async () => {
    const nodes = [
      { name: 'node-1', rest, state: 'ready' },
      { name: 'node-2', state: 'down' },
    ];
    const state = { version: 1, state: 'ready', supervisor: { pid: 1, started: '1' }, tokenFile: 'token', nodes };
    writeFileSync(getStateFile(home), JSON.stringify({ ...state, machine: identifyMachine() }));
    expect(await list([rest])).toEqual(['node-1', 'node-2']);
    expect(await list(['http://other:7000'])).toEqual([]);
  });

  it('include a stopped node that has joined the cluster with the same CA', async () => {
    const joined = {
      url: rest,
      invitation: 'i',
      name: 'laptop',
      role: 'worker',
      brokerUrl: '',
      gossipLabel: '',
    } as const;
    await updateHomeRecord(getJoinHome(home), { joined });
    writeFileSync(join(getJoinHome(home), 'ca.crt'), 'ours\n');
    expect(await list([], 'ours')).toEqual(['laptop']);
    expect(await list([], 'theirs')).toEqual([]);
    expect(await list([])).toEqual([]);
  });
});
