// @tier ci
import { needs } from '@das/testing/run';
import { clusterForTests } from '../support/harness.js';
import { GrpcGuide } from './guide.js';

needs('grpcurl', 'python-grpc');

describe('gRPC', () => {
  const guide = new GrpcGuide();
  clusterForTests(() => ({ nodes: 2, env: guide.getSettings() }));

  it.each(['Call it with grpcurl', 'Call it from Python'])('works as "%s" shows', (section) => guide.follow(section));
});
