import { createRequire } from 'node:module';
import type * as Grpc from '@grpc/grpc-js';
import type * as Reflection from '@grpc/reflection';
import type * as Health from 'grpc-health-check';

// Nest loads grpc-js with `require`. An `import` would put a second copy into the bundle, and Nest's copy rejects its objects. The other
// two libraries read their .proto files from their own folders, so they cannot be bundled either.
const require = createRequire(import.meta.url);

export const { Metadata, ServerCredentials, status } = require('@grpc/grpc-js') as typeof Grpc;
export const { ReflectionService } = require('@grpc/reflection') as typeof Reflection;
export const { HealthImplementation } = require('grpc-health-check') as typeof Health;
