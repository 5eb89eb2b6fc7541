// @tier release
import { compareWithParallel, readCases } from './compare.js';

compareWithParallel(readCases('manual.txt'));
