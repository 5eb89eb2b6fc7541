import { Module, type OnModuleInit } from '@nestjs/common';
import { FilesModule } from '../files/files.module.js';
import { WorkersModule } from '../workers/workers.module.js';
import { BundleCaches } from './bundle-caches.js';
import { CodeCache } from './code-cache.js';
import { JobCode } from './job-code.js';
import { PackageLayers } from './package-layers.js';

/** Fetches and caches the scripts, bundles and Python packages of jobs. */
@Module({
  imports: [FilesModule, WorkersModule],
  providers: [BundleCaches, CodeCache, JobCode, PackageLayers],
  exports: [BundleCaches, JobCode],
})
export class CodeModule implements OnModuleInit {
  constructor(
    private readonly bundles: BundleCaches,
    private readonly layers: PackageLayers,
  ) {}

  /** The packages come second, because their folder is inside the folder of the bundles. */
  async onModuleInit(): Promise<void> {
    await this.bundles.open();
    await this.layers.open();
  }
}
