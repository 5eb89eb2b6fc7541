import { Module } from '@nestjs/common';
import { TermsController } from './terms.controller.js';
import { TermsRepository } from './terms.repository.js';

/** The term, which fences the writes of earlier leaders. */
@Module({
  controllers: [TermsController],
  providers: [TermsRepository],
})
export class TermsModule {}
