import type { NodeChoice } from '@das/contracts';
import type { WorkspaceManifest } from '@das/local-workspaces';
import { createManifest } from '@das/local-workspaces/testing';
import { createTestFolder } from '@das/testing/folder';
import { type Deciding, type OwnPlace, decideVariables, findMachines } from './decide-variables.js';

describe('the variables of a job', () => {
  let home: string;
  const ask = jest.fn<Promise<string | undefined>, [string]>();
  beforeEach(() => {
    home = createTestFolder();
    ask.mockReset();
  });

  function decide(changes: Partial<WorkspaceManifest> = {}, { hasOthers = true, hasOwnSlot = true } = {}) {
    const deciding: Deciding = { home, ask, isProgram: false, findMachines: async () => ({ hasOthers, hasOwnSlot }) };
    const variables = { PATH: '/bin', KEY: 'secret', WIDTH: '5', ...changes.variables };
    return decideVariables(createManifest({ ...changes, variables }), deciding);
  }

  it('keep it on this machine without an answer, and a note names them', async () => {
    const { grants, note } = await decide();
    expect(grants).toMatchObject({ kept: ['KEY', 'WIDTH'], omitted: [] });
    expect(note).toMatch(/variables KEY and WIDTH; .*--env NAME.*DAS_SEND_VARIABLES=all$/);
  });

  it('refuse it if this machine has no slot', () =>
    expect(decide({}, { hasOwnSlot: false })).rejects.toThrow('which has no slot for it'));

  it('need one answer for each cluster', async () => {
    ask.mockResolvedValueOnce('WIDTH');
    const decided = { grants: { include: [], variables: [], kept: [], omitted: ['KEY'] } };
    expect(await decide()).toEqual(decided);
    expect(await decide()).toEqual(decided);
    expect(ask.mock.calls).toEqual([[expect.stringContaining('\n  KEY WIDTH\n')]]);
    expect((await decide({ variables: { NEW: '1' } })).grants.kept).toEqual(['NEW']);
    expect((await decide({ cluster: 'another' })).grants.kept).toEqual(['KEY', 'WIDTH']);
  });

  it('are all present, and stay, if the job has no other machine', async () => {
    ask.mockResolvedValueOnce('none');
    await decide();
    expect(await decide({ variables: { NEW: '1' } }, { hasOthers: false })).toEqual({
      grants: { include: [], variables: [], kept: ['NEW', 'KEY', 'WIDTH'] },
    });
    expect(ask).toHaveBeenCalledTimes(1);
  });

  it('are decided again for a retry, and the setting decides in advance', async () => {
    const grants = { include: [], variables: [], kept: ['KEY'], omitted: ['WIDTH'] };
    const decideWith = (DAS_SEND_VARIABLES: string) => decide({ grants, variables: { DAS_SEND_VARIABLES } });
    expect(await decideWith('all')).toEqual({ grants: { include: [], variables: [] } });
    expect(await decideWith('none')).toEqual({ grants: { include: [], variables: [], omitted: ['KEY', 'WIDTH'] } });
    await expect(decideWith('yes')).rejects.toThrow('must be all or none');
    expect(ask).not.toHaveBeenCalled();
  });

  it('keep it on this machine if its command names an omitted one', async () => {
    const { grants, note } = await decide({ shellText: 'echo $WIDTH', variables: { DAS_SEND_VARIABLES: 'none' } });
    expect(grants).toMatchObject({ kept: ['WIDTH'], omitted: ['KEY'] });
    expect(note).toMatch(/add --env WIDTH$/);
  });
});

const own = { name: 'own', slots: 2 };
const lab = { name: 'lab', slots: 8 };

it.each<[string, object[], NodeChoice, Partial<OwnPlace>, boolean, boolean]>([
  ['one machine', [own], {}, {}, false, true],
  ['a joined machine', [own, lab], {}, {}, true, true],
  ['an own node that is down', [lab], {}, {}, true, true],
  ['a host of another job', [own, { ...lab, isReserved: true }], {}, {}, false, true],
  ['a host that has not joined yet', [own], { hosts: { lab: null } }, {}, true, true],
  ['a saved host', [own], {}, { savedHosts: ['lab'] }, true, true],
  ['-S 0/:', [own], { hosts: { own: 0, lab: null } }, {}, true, false],
  ['an own node without slots', [{ ...own, slots: 0 }, lab], {}, {}, true, false],
  ['--node own', [own, lab], { placement: { name: ['own'] } }, {}, false, true],
  ['--node lab', [own, lab], { placement: { name: ['lab'] } }, {}, true, false],
  ['a cluster elsewhere', [lab], {}, { ownNodes: [], isLoopback: false }, true, false],
  ['nodes of another supervisor', [lab], {}, { ownNodes: [] }, false, true],
])('finds the machines of a job with %s', async (_, nodes, choice, place, hasOthers, hasOwnSlot) => {
  const client = { call: async () => ({ nodes }) } as never;
  const found = await findMachines(client, choice, { ownNodes: ['own'], savedHosts: [], isLoopback: true, ...place });
  expect(found).toEqual({ hasOthers, hasOwnSlot });
});
