import { type CanActivate, type ExecutionContext, Inject, Injectable } from '@nestjs/common';
import { type ApiOperation, Fault, api, clusterToken, tokenIdSchema } from '@das/contracts';
import type { Clock } from '@das/kernel';
import { CLOCK, CommonSettings, CredentialFile, LOGGER, type Logger, writeAudit } from '@das/platform';
import type { Request, Response } from 'express';
import { Reflector } from '@nestjs/core';
import { readSession } from './session-cookie.js';
import { type Session, SessionsService } from './sessions.service.js';
import { type Identity, requireScope, setCaller } from '../shared/caller.js';
import { LoginsService } from '../shared/logins.service.js';
import { OwnersService } from '../shared/owners.service.js';
import { TokensService } from './tokens.service.js';
import { OPERATION } from '../operations/serves.js';

/** Interval at which the credential of a response that is still open is checked again (ms). */
const recheckMs = 5_000;

/** With these headers, pages of other origins cannot include a response, and browsers do not guess that it is a script. */
const isolation = { 'Cross-Origin-Resource-Policy': 'same-origin', 'X-Content-Type-Options': 'nosniff' };

/** A response with the session of its request. A request with the token has no session. */
export type SessionResponse = Response<unknown, { session?: Session }>;

/** The part of a gRPC call that this guard reads. The gRPC libraries are not loaded here. */
interface GrpcCall {
  getAuthContext(): { sslPeerCertificate?: { subject?: { CN?: unknown } } };
  once(event: 'close', listener: () => void): void;
  destroy?(): void;
}

/** A request of any transport with a valid credential. */
interface Entrance {
  readonly identity: Identity & { readonly tokenHash?: string };
  readonly address: string | undefined;
  /** The object by which the handler finds the caller. */
  readonly carrier: object;
  /** The fields of the request, and the name of the field that can contain a job ID. */
  readonly fields: Record<string, unknown>;
  readonly jobField: string;
}

/** For these operations, `last` skips commands that run once. */
const retries: readonly unknown[] = [api.retryJob, api.retryJobOverNats];

/**
 * Checks the credential, the scope and the owner of the job for each request over REST, NATS and gRPC (ADR 14). The guard is global, so an
 * operation is open only if it has the scope `open`.
 */
@Injectable()
export class AuthGuard implements CanActivate {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly log: Logger,
    private readonly reflector: Reflector,
    private readonly credential: CredentialFile,
    private readonly common: CommonSettings,
    private readonly tokens: TokensService,
    private readonly logins: LoginsService,
    private readonly sessions: SessionsService,
    private readonly owners: OwnersService,
  ) {}

  /**
   * Accepts a permitted request, and replaces `last` in it by the ID of the caller's newest job.
   * @throws Fault UNAUTHORIZED, TOO_MANY_REQUESTS, SCOPE_MISSING or JOB_NOT_FOUND; the faults of the store.
   */
  async canActivate(context: ExecutionContext): Promise<boolean> {
    const operation = this.reflector.get<ApiOperation | undefined>(OPERATION, context.getHandler());
    const isHttp = context.getType() === 'http';
    if (isHttp) context.switchToHttp().getResponse<Response>().set(isolation);
    // The permissions of the broker protect the messages between services.
    if (operation?.scope === 'open' || (!isHttp && operation === undefined)) return true;
    const { identity, address, carrier, fields, jobField } = await (isHttp
      ? this.enterHttp(context)
      : this.enterRpc(context));
    requireScope(identity, operation?.scope ?? 'read');
    setCaller(carrier, { ...identity, audit: (entry) => writeAudit(this.log, { ...identity, address }, entry) });
    const job = fields[jobField];
    if (typeof job === 'string')
      fields[jobField] = await this.owners.resolve(identity, job, retries.includes(operation) ? { once: false } : {});
    return true;
  }

  private async enterHttp(context: ExecutionContext): Promise<Entrance> {
    const request = context.switchToHttp().getRequest<Request>();
    const response = context.switchToHttp().getResponse<SessionResponse>();
    const given = /^Bearer +(\S+)$/i.exec(request.headers.authorization ?? '')?.[1];
    const session = given === undefined ? await this.requireSession(request) : undefined;
    const identity = await (session
      ? this.tokens.checkId(session.tokenId)
      : this.logins.count(response, this.tokens.checkText(given ?? '')));
    if (session) response.locals.session = session;
    if (!response.destroyed) this.closeWithCredential(response, identity, session);
    return { identity, address: request.ip, carrier: request, fields: request.params, jobField: 'id' };
  }

  /**
   * The broker verifies the sender of a message, and TLS verifies the common name of a gRPC client. Both are token IDs. Without the
   * authority, every client of these servers has all rights. In a loopback cluster, only the admin can use a name that is no token ID.
   */
  private async enterRpc(context: ExecutionContext): Promise<Entrance> {
    const [fields, carrier, call] = context.getArgs<[Entrance['fields'], { from?: string }, GrpcCall | undefined]>();
    const { current } = this.credential;
    const name = call ? call.getAuthContext().sslPeerCertificate?.subject?.CN : carrier.from;
    const address = typeof name === 'string' ? name : '';
    const isVerified = call ? current !== undefined : current?.natsJwt !== undefined;
    const isFreeName = this.common.DAS_LOOPBACK === 'true' && !tokenIdSchema.safeParse(address).success;
    const identity = await this.tokens.checkId(isVerified && !isFreeName ? address : clusterToken.id);
    if (call?.destroy) this.closeWithCredential(call, identity);
    return { identity, address, carrier, fields, jobField: call ? 'id' : 'job' };
  }

  private async requireSession(request: Request): Promise<Session & { tokenId: string }> {
    const access = request.method === 'GET' || request.method === 'HEAD' ? 'read' : 'write';
    const session = readSession(request, access);
    if (session === undefined) throw createUnauthorizedFault();
    const tokenId = await this.sessions.findTokenId(session, access);
    if (tokenId !== undefined) return { ...session, tokenId };
    throw new Fault('UNAUTHORIZED', ...(await this.explainEnd(session)));
  }

  private async explainEnd(session: Session): Promise<[message: string, details: Fault['details']]> {
    const { isOfOtherProcess, tokenId } = this.sessions.explainEnd(session);
    const annotations = [{ code: 'tokenEnded' as const }];
    const again = 'sign in with the same token, or run das open again';
    if (isOfOtherProcess) return ['the node has restarted, which has ended the session', { hint: again, annotations }];
    const fault = tokenId && (await this.tokens.checkId(tokenId).catch((error: unknown) => error));
    if (fault instanceof Fault && fault.code === 'UNAUTHORIZED')
      return [fault.message, { hint: 'ask an admin for a new token', annotations }];
    return ['the session has ended', { hint: again, annotations }];
  }

  /** Closes a stream when its session or its token ends. */
  private closeWithCredential(
    stream: Omit<GrpcCall, 'getAuthContext'>,
    { tokenId }: Identity,
    session?: Session,
  ): void {
    if (tokenId === clusterToken.id && session === undefined) return;
    const check = async (): Promise<void> => {
      await this.tokens.checkId(tokenId);
      if (session && !(await this.sessions.findTokenId(session, 'read'))) stream.destroy?.();
    };
    stream.once(
      'close',
      this.clock.callEvery(recheckMs, () => void check().catch(() => stream.destroy?.())),
    );
  }
}

function createUnauthorizedFault(): Fault {
  return new Fault('UNAUTHORIZED', 'the request has no cluster token', {
    field: 'Authorization',
    expected: 'Bearer <token>',
    hint: 'run das up to see which file contains the token',
  });
}
