import 'reflect-metadata';
import { Logger } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { AppModule } from './app.module.js';
import { NoOriginGuard } from './no-origin.guard.js';

const app = await NestFactory.create(AppModule);
app.enableShutdownHooks();
app.useGlobalGuards(new NoOriginGuard());
// The application has no authentication, so by default only this machine can reach it.
await app.listen(process.env['PORT'] ?? 3000, process.env['LISTEN_ADDRESS'] ?? '127.0.0.1');
Logger.log(`listening at ${await app.getUrl()}`);
