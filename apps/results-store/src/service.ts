import { claimTerm, renewTerm } from '@das/contracts';
import type { ServiceDefinition } from '@das/platform';
import { ResultsStoreModule } from './results-store.module.js';

/** The results-store: owns the database with jobs, items, parts and results. Only this service grants terms and accepts commits. */
export const service: ServiceDefinition = {
  name: 'results-store',
  urgent: [claimTerm, renewTerm],
  getModule: ({ env }) => ResultsStoreModule.register(env),
};
