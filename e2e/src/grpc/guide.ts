import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { repository } from '../support/harness.js';
import { followSteps, listSteps, readPage } from '../pages/page.js';
import { findFreePorts, python, runLine } from './clients.js';

/** The folder of a reader of the guide, with certificates and `das.proto`. The constructor adds the hook that fills it. */
export class GrpcGuide {
  readonly folder = createTestFolder();
  /** The port of the first of three nodes. */
  port = 0;

  constructor() {
    beforeAll(async () => {
      this.port = await findFreePorts(3);
      await this.follow('Create the certificates');
      await copyFile(join(repository, 'apps/job-splitter/proto/das.proto'), join(this.folder, 'das.proto'));
    });
  }

  /** Returns the settings with which the nodes serve gRPC. */
  getSettings(): Record<string, string> {
    return {
      DAS_GRPC_PORT: String(this.port),
      DAS_TLS_CERT: join(this.folder, 'node.crt'),
      DAS_TLS_KEY: join(this.folder, 'node.key'),
      DAS_TLS_CA: join(this.folder, 'ca.crt'),
    };
  }

  follow(section: string): Promise<void> {
    return followSteps(listSteps(readPage('docs/guides/integrate/grpc.md', section)), this.folder, (line) =>
      runLine(this.folder, line.replace('7443', String(this.port)).replace('python3', python)),
    );
  }
}
