import { ConfigError, type Env, hasRestTls, loadConfig, optionalIntegerSetting, textSetting } from '@das/platform';
import { z } from 'zod';
import { apiConfig } from '../shared/config.js';

/** Settings of the gRPC server. */
export const grpcConfig = z.object({
  DAS_GRPC_PORT: optionalIntegerSetting(
    { min: 1, max: 65_535 },
    'Port of the [gRPC server](../guides/integrate/grpc.md), which runs only with this setting. With `das up --nodes`, the other nodes get the ports after it.',
  ).meta({ topic: 'network' }),
  DAS_TLS_CA: textSetting(
    "PEM file with your own authorities for gRPC clients. The server then uses DAS_TLS_CERT. Default: the cluster's CA.",
  ).meta({ topic: 'network', isPath: true }),
});

const withFiles = grpcConfig.extend(apiConfig.pick({ DAS_TLS_CERT: true, DAS_TLS_KEY: true }).shape);
export type GrpcConfig = z.output<typeof withFiles> & { readonly DAS_GRPC_PORT: number };

/**
 * Returns the settings of the gRPC server, or undefined if this node has no such server.
 * @throws ConfigError if a certificate is missing or has no effect.
 */
export function loadGrpcConfig(env: Env): GrpcConfig | undefined {
  const config = loadConfig(withFiles, env);
  const { DAS_GRPC_PORT, DAS_TLS_CA, DAS_TLS_CERT } = config;
  const refuse = (variable: string, message: string): ConfigError => new ConfigError([{ variable, message }]);
  if (DAS_TLS_CA !== undefined && DAS_GRPC_PORT === undefined)
    throw refuse(
      'DAS_TLS_CA',
      'has no effect, because only gRPC uses it; set DAS_GRPC_PORT, or give this setting an empty value',
    );
  if (DAS_TLS_CA !== undefined && DAS_TLS_CERT === undefined)
    throw refuse('DAS_TLS_CERT', 'is missing, and DAS_TLS_CA needs it; see docs/guides/integrate/grpc.md');
  if (DAS_TLS_CERT !== undefined && DAS_TLS_CA === undefined && !hasRestTls(env))
    throw refuse(
      'DAS_TLS_CERT',
      'has no effect, because REST has no TLS; set DAS_TLS=on, or give this setting an empty value',
    );
  return DAS_GRPC_PORT === undefined ? undefined : { ...config, DAS_GRPC_PORT };
}
