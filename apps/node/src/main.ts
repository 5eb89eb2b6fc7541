import 'reflect-metadata';
import { readEnvironment, withNodeName } from '@das/platform';
import { runNode } from './node.js';

// The bundle is CommonJS, which has no top-level `await`.
void runNode(withNodeName(readEnvironment()));
