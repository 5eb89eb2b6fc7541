export { grpcConfig } from './grpc/grpc.config.js';
export { leaderConfig } from './leader/leader.config.js';
export { service } from './service.js';
