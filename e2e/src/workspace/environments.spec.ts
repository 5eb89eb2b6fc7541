// @tier release
import { needs } from '@das/testing/run';
import { machineForTests } from '../pages/machine.js';
import { compareWithShell } from './differential.js';
import { scriptTasks } from './tasks/scripts.js';

const openTerminal = machineForTests('das up --nodes 1 --detach');

describe('a script in a workspace job equals the serial loop', () => {
  needs('python-build', 'python-newest', 'venv');
  compareWithShell(openTerminal, scriptTasks);
});
