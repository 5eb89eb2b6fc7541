import {
  BadRequestException,
  Body,
  ConflictException,
  Controller,
  Get,
  HttpCode,
  HttpStatus,
  Param,
  Post,
} from '@nestjs/common';
import { ExecutionsService } from './executions.service.js';
import { commandSchema } from './messages.js';

@Controller('command-router/executions')
export class ExecutionsController {
  constructor(private readonly executions: ExecutionsService) {}

  @Post()
  @HttpCode(HttpStatus.ACCEPTED)
  start(@Body() body: unknown): object {
    const { data } = commandSchema.safeParse(body);
    if (data === undefined) throw new BadRequestException('The body must be {"command": "query", "params": {…}}.');
    return { execution_id: this.executions.start(data.params).id, status: 'pending' };
  }

  @Get(':id')
  describe(@Param('id') id: string): object {
    return this.executions.get(id).describe();
  }

  @Post(':id/cancel')
  @HttpCode(HttpStatus.OK)
  cancel(@Param('id') id: string): object {
    const execution = this.executions.get(id);
    if (!execution.isRunning) throw new ConflictException('The execution has ended already.');
    execution.cancel();
    return { execution_id: id, status: 'cancel_requested' };
  }
}
