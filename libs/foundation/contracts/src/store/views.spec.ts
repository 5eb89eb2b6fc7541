import { benignEndReasons } from './views.js';

it('keeps the reasons that databases and nodes of 0.3.0 know', () => {
  expect(benignEndReasons).toEqual({
    takenBack: 'it was taken back, because it ends sooner locally',
    outrun: 'another attempt committed',
    jobEnded: 'the job ended',
    displaced: 'other work needed the slot of this speculative attempt',
  });
});
