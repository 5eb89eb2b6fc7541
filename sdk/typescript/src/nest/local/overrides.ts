/*
 * Gives the module of a local pool the overrides of its test. Nest applies an override only to the modules of the application, and keeps no
 * record of it. Without this, a provider that the test has mocked would run for real.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { ModulesContainer, NestContainer } from '@nestjs/core';
import { DependenciesScanner } from '@nestjs/core/scanner.js';

type Scan = DependenciesScanner['scan'];

/** Receives the token of each provider before Nest creates any of them. */
type SeeToken = (token: unknown) => void;

interface Overrides {
  readonly ofModules: Parameters<Scan>[1];
  readonly ofProviders: Array<Parameters<NestContainer['replace']>>;
}

const recorded = new WeakMap<ModulesContainer, Overrides>();
const inherited = new AsyncLocalStorage<{ readonly overrides: Overrides | undefined; readonly see: SeeToken }>();
let isRecording = false;

/** Must be called before a test compiles its module. It changes nothing for an application without overrides. */
export function recordOverrides(): void {
  if (isRecording) return;
  isRecording = true;
  const { prototype } = DependenciesScanner;
  // oxlint-disable-next-line unbound-method -- It gets its `this` below.
  const { scan } = prototype;
  prototype.scan = async function (this: DependenciesScanner, module, options) {
    const { overrides: given, see } = inherited.getStore() ?? {};
    const ofModules = options ?? given?.ofModules;
    await scan.call(this, module, ofModules);
    const container = Reflect.get(this, 'container') as NestContainer;
    if (see) for (const { providers } of container.getModules().values()) [...providers.keys()].forEach(see);
    if (ofModules === undefined) return;
    const overrides: Overrides = { ofModules, ofProviders: [] };
    recorded.set(container.getModules(), overrides);
    const replace = container.replace.bind(container);
    container.replace = (...override) => {
      overrides.ofProviders.push(override);
      replace(...override);
    };
    for (const override of options === undefined ? (given?.ofProviders ?? []) : []) container.replace(...override);
  };
}

/** The application contexts that `create` starts get the overrides of the application with these modules. */
export const inheritOverrides = <T>(modules: ModulesContainer, see: SeeToken, create: () => T): T =>
  inherited.run({ overrides: recorded.get(modules), see }, create);
