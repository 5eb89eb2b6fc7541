// @tier ci
import { needs } from '@das/testing/run';
import { compareCorpus } from './compare.js';

needs('numpy');

describe('the corpus', () => compareCorpus('in place', false));
