// @tier slice
import { needs } from '@das/testing/run';
import { programTasks } from '../workspace/tasks/programs.js';
import { Office } from './office.js';
import { compareOnCopies } from './places.js';

needs('ffmpeg', 'fonts', 'gcc', 'imagemagick', 'java', 'r', 'tesseract');

const office = new Office('p');

describe('a command equals the serial loop', () => compareOnCopies(office, programTasks));
