/* A new project from the Nest CLI, with the thumbnails of examples/nest-client. */
import { execFileSync } from 'node:child_process';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import sharp from 'sharp';
import { repository, writeFiles } from '../support/harness.js';
import { Project } from './project.js';

const files = {
  '.env': 'DATABASE_PASSWORD=hunter2-hunter2\nTHUMBNAIL_WIDTH=24\n',
  // The module of the template would send telemetry to its makers.
  'src/app.module.ts': `
    import { DasModule } from '@das-node/client/nest';
    import { Module } from '@nestjs/common';
    import { ThumbnailsModule } from './thumbnails/thumbnails.module.js';
    @Module({ imports: [DasModule.forRoot({ hosts: process.env.HOSTS?.split(',') }), ThumbnailsModule] })
    export class AppModule {}`,
  'src/main.ts': `
    import { NestFactory } from '@nestjs/core';
    import { AppModule } from './app.module.js';
    const app = await NestFactory.create(AppModule);
    await app.enableShutdownHooks().listen(process.env.PORT ?? 0, '127.0.0.1');
    console.log('listening at', await app.getUrl());`,
  'test/app.e2e-spec.ts': `
    import { DAS_OPTIONS } from '@das-node/client/nest';
    import { Test } from '@nestjs/testing';
    import { readFileSync } from 'node:fs';
    import sharp from 'sharp';
    import request from 'supertest';
    import { AppModule } from '../src/app.module.js';
    it.each([true, false])('makes a thumbnail with local: %s', async (local) => {
      const module = await Test.createTestingModule({ imports: [AppModule] }).overrideProvider(DAS_OPTIONS).useValue({ local }).compile();
      const app = await module.createNestApplication().init();
      const { body } = await request(app.getHttpServer()).post('/thumbnails').send(readFileSync('photo.png')).expect(201);
      expect((await sharp(body).metadata()).width).toBe(24);
      await app.close();
    }, 120_000);`,
};

/** Noise does not compress, so this image is large enough to travel as an object. */
export const createPhoto = (): Promise<Buffer> =>
  sharp({
    create: {
      width: 300,
      height: 200,
      channels: 3,
      background: 'black',
      noise: { type: 'gaussian', mean: 128, sigma: 30 },
    },
  })
    .png()
    .toBuffer();

/** Returns what the provider would return in the test's own process. */
export const makeThumbnail = (photo: Buffer, width: number): Promise<Buffer> =>
  sharp(photo).resize(width).png().toBuffer();

/** Creates the project in `folder`, which must not exist. It needs `nest-project`. */
export async function createNestProject(folder: string, photo: Buffer): Promise<Project> {
  execFileSync('cp', ['-a', process.env['DAS_TEST_NEST_PROJECT']!, folder]);
  const project = new Project(folder);
  await project.addClient();
  cpSync(join(repository, 'examples/nest-client/src/thumbnails'), join(folder, 'src/thumbnails'), { recursive: true });
  await writeFiles(folder, { ...files, 'photo.png': photo });
  return project;
}
