import { type ReplyOf, type RequestOf, checkFolders } from '@das/contracts';
import { HandlesRequest } from '@das/messaging';
import { Controller } from '@nestjs/common';
import { WorkersService } from './workers.service.js';

@Controller()
export class WorkersController {
  constructor(private readonly workers: WorkersService) {}

  /** Returns why this node would not show the folders to a job. */
  @HandlesRequest(checkFolders)
  async checkFolders(request: RequestOf<typeof checkFolders>): Promise<ReplyOf<typeof checkFolders>> {
    return { refusal: await this.workers.folders.check(request) };
  }
}
