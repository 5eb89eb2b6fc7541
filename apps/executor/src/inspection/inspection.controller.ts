import { type ReplyOf, type RequestOf, inspectScript } from '@das/contracts';
import { HandlesRequest } from '@das/messaging';
import { Controller } from '@nestjs/common';
import { InspectionService } from './inspection.service.js';

@Controller()
export class InspectionController {
  constructor(private readonly inspection: InspectionService) {}

  @HandlesRequest(inspectScript)
  inspect(request: RequestOf<typeof inspectScript>): Promise<ReplyOf<typeof inspectScript>> {
    return this.inspection.inspect(request);
  }
}
