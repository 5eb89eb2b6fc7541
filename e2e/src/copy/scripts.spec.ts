// @tier release
import { needs } from '@das/testing/run';
import { scriptTasks } from '../workspace/tasks/scripts.js';
import { CopySite } from './site.js';
import { compareOnCopies } from './places.js';
import { importInHome, pythonTasks } from './tasks/python.js';

needs('numpy', 'python-build', 'python-newest', 'venv');

const site = new CopySite();

describe('a script equals the serial loop', () => compareOnCopies(site, [...scriptTasks, importInHome]));

describe('the Python client equals a local pool', () => compareOnCopies(site, pythonTasks));
