import {
  type ReplyOf,
  type RequestOf,
  appendCommandOutput,
  readCommandOutput,
  readOutcomes,
  readOutput,
} from '@das/contracts';
import { type CallContext, HandlesRequest, type TypedReply } from '@das/messaging';
import { Controller } from '@nestjs/common';
import { CommandOutputRepository } from './command-output.repository.js';
import { OutcomesRepository } from './outcomes.repository.js';
import { OutputsRepository } from './outputs.repository.js';

/** Handles the requests that store and read the output of a job. */
@Controller()
export class OutputsController {
  constructor(
    private readonly outputs: OutputsRepository,
    private readonly outcomes: OutcomesRepository,
    private readonly commandOutput: CommandOutputRepository,
  ) {}

  @HandlesRequest(readOutput)
  readOutput(request: RequestOf<typeof readOutput>): Promise<TypedReply<ReplyOf<typeof readOutput>>> {
    return this.outputs.readOutput(request);
  }

  @HandlesRequest(readOutcomes)
  readOutcomes(request: RequestOf<typeof readOutcomes>): Promise<ReplyOf<typeof readOutcomes>> {
    return this.outcomes.readOutcomes(request);
  }

  @HandlesRequest(appendCommandOutput)
  appendCommandOutput(
    request: RequestOf<typeof appendCommandOutput>,
    { raw }: CallContext,
  ): Promise<ReplyOf<typeof appendCommandOutput>> {
    return this.commandOutput.appendCommandOutput(request, raw);
  }

  @HandlesRequest(readCommandOutput)
  readCommandOutput(
    request: RequestOf<typeof readCommandOutput>,
  ): Promise<TypedReply<ReplyOf<typeof readCommandOutput>>> {
    return this.commandOutput.readCommandOutput(request);
  }
}
