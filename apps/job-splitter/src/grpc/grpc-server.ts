import { AsyncResource } from 'node:async_hooks';
import { type Cancel, getErrorMessage } from '@das/kernel';
import { type ServiceContext, StartError } from '@das/platform';
import type * as grpc from '@grpc/grpc-js';
import * as protoLoader from '@grpc/proto-loader';
import { ReflectionService } from '@grpc/reflection';
import { ServerGrpc } from '@nestjs/microservices';
import { HealthImplementation } from 'grpc-health-check';
import { locateFile } from '@das/kernel/installation';

const protoPath = locateFile('apps/job-splitter/proto/das.proto');
/** The empty name stands for the whole server. */
const healthNames = ['', 'das.v1.Scheduler', 'das.v1.JobService'];
const healthEveryMs = 1_000;
/** Pings find the clients that vanished while their commands wrote nothing. */
const keepalive = { keepaliveTimeMs: 60_000, keepaliveTimeoutMs: 20_000 };

/** Nest's gRPC server with mutual TLS, reflection, and the standard health service. */
export class GrpcServer extends ServerGrpc {
  readonly #health = new HealthImplementation(Object.fromEntries(healthNames.map((name) => [name, 'NOT_SERVING'])));
  readonly #address: string;
  #status = 'NOT_SERVING';
  #stopHealth: Cancel = () => undefined;

  constructor(
    url: string,
    credentials: grpc.ServerCredentials,
    private readonly context: Pick<ServiceContext, 'clock' | 'log'>,
    private readonly checkReadiness: () => Promise<readonly string[]>,
  ) {
    super({
      url,
      package: 'das.v1',
      protoPath,
      // Without `keepCase`, reflection would report other field names than the file has.
      loader: { keepCase: true, defaults: true, longs: Number },
      keepalive,
      credentials,
      // Reflection omits the health service, because its .proto has a `map`. With that, every call of grpcurl fails.
      onLoadPackageDefinition: (definition: protoLoader.PackageDefinition, server: grpc.Server) =>
        new ReflectionService(definition).addToServer(server),
    });
    this.#address = url;
  }

  /** Opens the port; Nest calls the server a client here. @throws StartError if the port cannot be used. */
  override async createClient(): Promise<grpc.Server> {
    const server = (await super.createClient().catch((error: unknown) => {
      const cause = getErrorMessage(error);
      const reason = cause.includes('EADDRINUSE') ? 'is in use' : `cannot be used (${cause})`;
      throw new StartError(`the gRPC address ${this.#address} ${reason}`, {
        hint: 'set DAS_GRPC_PORT to another port; each node on this machine needs one, counted from that port',
      });
    })) as grpc.Server;
    this.#health.addToServer(server);
    this.#stopHealth = this.context.clock.callEvery(healthEveryMs, () => void this.#updateHealth());
    this.context.log.info({ address: this.#address }, 'gRPC server started');
    return server;
  }

  /** Binds a call to the context in which the service started. It contains the tracer, and a connection of grpc-js does not inherit it. */
  override createUnaryServiceMethod(handler: (...args: unknown[]) => unknown) {
    return super.createUnaryServiceMethod(AsyncResource.bind(handler));
  }

  override close(): Promise<void> {
    this.#stopHealth();
    return super.close();
  }

  /** Nest would `require` the loader from node_modules, which the package does not have. */
  protected override loadPackageSynchronously<Library>(): Library {
    return protoLoader as Library;
  }

  async #updateHealth(): Promise<void> {
    const status = (await this.checkReadiness()).length === 0 ? 'SERVING' : 'NOT_SERVING';
    // The library sends every update to the watchers, even if nothing has changed.
    if (status !== this.#status) for (const name of healthNames) this.#health.setStatus(name, status);
    this.#status = status;
  }
}
