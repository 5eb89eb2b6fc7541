// @tier release
import { needs } from '@das/testing/run';
import { asksForPackages, describeGuides } from './guides.js';

needs('dask', 'genomics', 'pandas', 'pillow', 'scikit-learn');

describeGuides(asksForPackages);
