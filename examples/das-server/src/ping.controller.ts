import { Controller, Get, Header } from '@nestjs/common';

/** The health check of a DAS server. */
@Controller('ping')
export class PingController {
  @Get()
  @Header('Content-Type', 'text/plain')
  ping(): string {
    return 'PONG!';
  }
}
