import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { findRestartReason, recordInheritance } from './restart-reason.js';

it('a removed installation is a reason to restart only the cluster that was started from it', async () => {
  const home = createTestFolder();
  expect(findRestartReason(home, process.pid)).toBeUndefined();
  await recordInheritance(home, [process.execPath]);
  expect(findRestartReason(home, process.pid)).toBeUndefined();
  await recordInheritance(home, [join(home, 'removed')]);
  expect(findRestartReason(home, process.pid)).toBe('its installation was removed');
  expect(findRestartReason(home, process.pid + 1)).toBeUndefined();
  jest.spyOn(process, 'getuid').mockReturnValueOnce(-1);
  expect(findRestartReason(home, process.pid)).toBeUndefined();
});
