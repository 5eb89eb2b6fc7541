import { apiLimits } from '../shared/config.js';
import { Admission } from './admission.js';

it('refuses the submissions of a user beyond the bound without running them, until one ends', async () => {
  const admission = new Admission();
  const held = Array.from({ length: apiLimits.submissionsMax }, () => Promise.withResolvers<void>());
  const [first] = held.map(({ promise }) => admission.run('ada', () => promise));
  const submit = jest.fn(async () => 'job');
  await expect(admission.run('ada', submit)).rejects.toMatchObject({ code: 'NODE_BUSY', status: 429 });
  expect(submit).not.toHaveBeenCalled();
  expect(await admission.run('bob', submit)).toBe('job');
  held[0]!.reject(new Error('invalid'));
  await expect(first).rejects.toThrow('invalid');
  expect(await admission.run('ada', submit)).toBe('job');
});
