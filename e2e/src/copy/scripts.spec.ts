// @tier slice
import { needs } from '@das/testing/run';
import { scriptTasks } from '../workspace/tasks/scripts.js';
import { Office } from './office.js';
import { compareOnCopies } from './places.js';
import { pythonTasks } from './tasks/python.js';

needs('cloudpickle', 'numpy', 'python-build', 'python-newest', 'venv');

const office = new Office('y');

describe('a script equals the serial loop', () => compareOnCopies(office, scriptTasks));

describe('the Python client equals a local pool', () => compareOnCopies(office, pythonTasks));
