import type { PolicyTexts } from '@das/contracts';
import { FileVoteStore } from '@das/election';
import { BUS, CLOCK, ENVIRONMENT, LOGGER } from '@das/platform';
import { type DynamicModule, Module } from '@nestjs/common';
import { join } from 'node:path';
import { ElectionSettings } from './config.js';
import { ElectionController } from './election.controller.js';
import { ElectionService, OPEN_VOTES, START_POLICIES, readStartPolicies, type OpenVotes } from './election.service.js';

const openVotes: OpenVotes = ({ DAS_HOME, DAS_NODE }) => new FileVoteStore(join(DAS_HOME, 'election', DAS_NODE));

@Module({
  controllers: [ElectionController],
  providers: [
    ElectionSettings,
    { provide: OPEN_VOTES, useValue: openVotes },
    { provide: START_POLICIES, useFactory: readStartPolicies, inject: [BUS, CLOCK, ENVIRONMENT, LOGGER] },
    ElectionService,
  ],
})
export class ElectionModule {
  /** For tests: returns the module with another storage of the vote, and with its own policies. */
  static with(open: OpenVotes, texts: PolicyTexts): DynamicModule {
    return {
      module: ElectionModule,
      providers: [
        { provide: OPEN_VOTES, useValue: open },
        { provide: START_POLICIES, useValue: texts },
      ],
    };
  }
}
