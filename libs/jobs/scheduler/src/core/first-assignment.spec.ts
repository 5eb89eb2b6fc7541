import { type OpenPart, formatPartId } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { createJobRecord } from '../testing/assigner.scenario.js';
import { toFirstAssignment } from './first-assignment.js';

const range = { part: formatPartId('map', 0, 1, 0), from: 0, to: 1, tries: 0 };
const part: OpenPart = { ...range, kind: 'map', state: 'assigned', lastAttempt: 1, live: [] };
const { functions } = createJobRecord('j', 1).spec;

describe('the assignment of a job with one part', () => {
  it('contains the item, and lets the commit end the job', () => {
    const { spec, ...job } = createJobRecord('j', 1, { spec: { contact: parseNodeId('node-1') } });
    expect(toFirstAssignment({ spec, ...job }, part, '7\n')).toEqual({
      ...range,
      kind: 'map',
      job: spec.job,
      generation: 1,
      attempt: 1,
      items: 1,
      lines: '7\n',
      mayEndJob: true,
    });
  });

  it.each(['reduce', 'gather'])('does not let the commit end a job with %s', (step) => {
    const job = createJobRecord('j', 1, { spec: { functions: { ...functions, [step]: true } } });
    expect(toFirstAssignment(job, part)).not.toHaveProperty('mayEndJob');
  });
});
