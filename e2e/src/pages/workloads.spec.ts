// @tier slice
import { needs } from '@das/testing/run';
import { asksForPackages, describeGuides } from './guides.js';

needs('cloudpickle', 'dask', 'genomics', 'make', 'pandas', 'pillow', 'scikit-learn');

describeGuides(asksForPackages);
