import { Module } from '@nestjs/common';
import { ConfigModule } from '@nestjs/config';
import { Thumbnails } from './thumbnails.service.js';

/**
 * The module that each worker starts. It imports all that its providers inject, because a worker has no other module of the application.
 * Other machines may not read `.env`, so its settings arrive as environment variables.
 */
@Module({ imports: [ConfigModule.forRoot({ ignoreEnvFile: true })], providers: [Thumbnails] })
export class ImagesModule {}
