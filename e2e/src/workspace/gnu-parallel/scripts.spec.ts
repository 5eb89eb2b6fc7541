// @tier release
import { compareWithParallel, readCases } from './compare.js';

compareWithParallel(['manual.txt', 'public.txt'].flatMap(readCases));
