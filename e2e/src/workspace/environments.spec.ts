// @tier release
import { needs } from '@das/testing/run';
import { machineForTests } from '../pages/machine.js';
import { compareWithShell } from './differential.js';
import { programTasks } from './tasks/programs.js';
import { scriptTasks } from './tasks/scripts.js';

const openTerminal = machineForTests();

describe('a command in place equals the serial loop', () => {
  needs('ffmpeg', 'fonts', 'gcc', 'imagemagick', 'java', 'r', 'tesseract');
  compareWithShell(openTerminal, programTasks);
});

describe('a script in place equals the serial loop', () => {
  needs('python-build', 'python-newest', 'venv');
  compareWithShell(openTerminal, scriptTasks);
});
