import { claimTerm, renewTerm } from '@das/contracts';
import { type ServiceDefinition, loadConfig } from '@das/platform';
import { PagesController } from './objects/page-server.service.js';
import { ObjectsController } from './api/store.controller.js';
import { storeConfig } from './config.js';
import { ResultsStoreModule } from './results-store.module.js';

/** The results-store: owns the database with jobs, items, parts and results. Only this service grants terms and accepts commits. */
export const service: ServiceDefinition = {
  name: 'results-store',
  urgent: [claimTerm, renewTerm],
  getModule: ({ env }) => {
    const hasStorage = loadConfig(storeConfig, env).DAS_OBJECTS !== 'remote';
    return { module: ResultsStoreModule, controllers: hasStorage ? [ObjectsController, PagesController] : [] };
  },
};
