import { CommonSettings } from '@das/platform';
import { Module } from '@nestjs/common';
import { ApiRoutes } from './dialer.js';
import { RemoteJobs } from './remote-jobs.js';

const createRoutes = ({ DAS_JOINED_URLS, DAS_TUNNEL_FOLDER }: CommonSettings) =>
  new ApiRoutes(DAS_JOINED_URLS?.split(',') ?? [], DAS_TUNNEL_FOLDER);

/** The files of submitters on other machines: the streams to their file services, and the cache. Nothing is opened at the start. */
@Module({
  providers: [RemoteJobs, { provide: ApiRoutes, useFactory: createRoutes, inject: [CommonSettings] }],
  exports: [RemoteJobs],
})
export class RemoteModule {}
