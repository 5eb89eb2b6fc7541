import { ApiModule } from '@das/api';
import { Module } from '@nestjs/common';
import { FileRelay } from '../relay/file-relay.js';
import { StreamGate } from '../relay/stream-gate.js';
import { FileRelayController } from './file-relay.controller.js';

/** Connects the nodes that run a job on a copy with the file service of its submitter. */
@Module({ imports: [ApiModule], controllers: [FileRelayController], providers: [FileRelay, StreamGate] })
export class FileRelayModule {}
