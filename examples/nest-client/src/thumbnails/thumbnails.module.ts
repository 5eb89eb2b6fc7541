import { DasModule } from '@das-node/client/nest';
import { Module } from '@nestjs/common';
import { ConfigModule } from '@nestjs/config';
import { ImagesModule } from './images.module.js';
import { ThumbnailsController } from './thumbnails.controller.js';
import { Thumbnails } from './thumbnails.service.js';

@Module({
  imports: [
    // This loads .env into the environment variables of the application.
    ConfigModule.forRoot(),
    DasModule.registerPool({
      // In a project with CommonJS, write require.resolve('./images.module').
      file: new URL('./images.module.js', import.meta.url),
      module: ImagesModule,
      providers: [Thumbnails],
      // The workers get only this setting from .env. Its passwords stay in this process.
      env: ['THUMBNAIL_WIDTH'],
    }),
  ],
  controllers: [ThumbnailsController],
})
export class ThumbnailsModule {}
