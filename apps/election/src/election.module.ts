import { FileVoteStore } from '@das/election';
import { type DynamicModule, Module } from '@nestjs/common';
import { join } from 'node:path';
import { ElectionSettings } from './config.js';
import { ElectionController } from './election.controller.js';
import { ElectionService, OPEN_VOTES, type OpenVotes } from './election.service.js';

const openVotes: OpenVotes = ({ DAS_HOME, DAS_NODE }) => new FileVoteStore(join(DAS_HOME, 'election', DAS_NODE));

@Module({
  controllers: [ElectionController],
  providers: [ElectionSettings, { provide: OPEN_VOTES, useValue: openVotes }, ElectionService],
})
export class ElectionModule {
  /** For tests: returns the module with `open` as the function that opens the storage of the vote. */
  static with(open: OpenVotes): DynamicModule {
    return { module: ElectionModule, providers: [{ provide: OPEN_VOTES, useValue: open }] };
  }
}
