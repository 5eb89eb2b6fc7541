// @tier slice
import { needs } from '@das/testing/run';
import { programTasks } from '../workspace/tasks/programs.js';
import { CopySite } from './site.js';
import { compareOnCopies } from './places.js';

needs('ffmpeg', 'fonts', 'gcc', 'imagemagick', 'java', 'r', 'tesseract');

const site = new CopySite('p');

describe('a command equals the serial loop', () => compareOnCopies(site, programTasks));
