// @tier release
import { needs } from '@das/testing/run';
import { asksForPackages, describeGuides } from './guides.js';

needs('python');

describeGuides((text) => !asksForPackages(text));
