// @tier release
import process from 'node:process';
import { runtimeContract } from '../testing/contract/runtime.contract.js';
import { typedScripts } from '../testing/nodejs-scripts.js';
import { benchHarness } from '../testing/bench-harness.js';
import { NodeRuntime } from './nodejs-runtime.js';

const start = () => benchHarness({ runtime: new NodeRuntime(process.execPath) });

runtimeContract('TypeScript', start, typedScripts);
