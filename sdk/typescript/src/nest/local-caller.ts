import * as common from '@nestjs/common';
import * as core from '@nestjs/core';
import { unlessAborted } from '@das/platform/basics';
import type { Caller } from '../pool/caller.js';
import { type EncodedValue, decodeThrown, decodeValue, encodeThrown, encodeValue } from '../pool/values.js';
import { ProviderHost } from './provider-host.js';

/**
 * Runs the calls of a pool in this process, for tests. As in a worker, the module has its own application context, and all values are
 * encoded and decoded. So a test notices a value that cannot travel, and a dependency that only the application provides.
 */
export class LocalCaller implements Caller {
  readonly callsMax = 1;

  private constructor(private readonly host: ProviderHost) {}

  /** @throws the errors of the module. */
  static async create(module: common.Type): Promise<LocalCaller> {
    const context = await core.NestFactory.createApplicationContext(module, { abortOnError: false });
    const host = new ProviderHost({ core, common }, context);
    // Nest has one logger for each process, and here it belongs to the test. So the module's logger is only checked.
    await host.findLogger();
    return new LocalCaller(host);
  }

  start(providers: readonly string[]): Promise<boolean> {
    this.host.checkProviders(providers);
    return Promise.resolve(true);
  }

  watchWorkers(): () => void {
    return () => undefined;
  }

  async call(name: string, args: readonly unknown[], signal?: AbortSignal): Promise<unknown> {
    signal?.throwIfAborted();
    const copies = decodeValue(encodeValue(args, 'arguments'), 'arguments') as unknown[];
    const outcome = this.host.call(name, copies).then(
      (result) => decodeValue(encodeValue(result, 'result'), 'result'),
      (thrown: unknown) => Promise.reject(decodeThrown(encodeThrown(thrown)) as Error),
    );
    return unlessAborted(signal, outcome, () => signal?.reason as Error);
  }

  /** Calls a method for an item of a job. @throws the error of the method, unchanged. */
  async runItem(name: string, item: EncodedValue): Promise<EncodedValue> {
    return encodeValue(await this.host.call(name, [decodeValue(item, 'item')]), 'result');
  }

  close(): Promise<void> {
    return this.host.close();
  }
}
