import { FileVoteStore } from '@das/election';
import { BUS, CLOCK, ENVIRONMENT, LOGGER } from '@das/platform';
import { Module } from '@nestjs/common';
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
export class ElectionModule {}
