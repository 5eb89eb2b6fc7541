import { type NodeCredential, api, problemSchema, toHttpRequest } from '@das/contracts';
import { type Clock, getErrorMessage } from '@das/kernel';
import { CredentialError, StartError, type Trust, findClusterHint, requestHttp } from '@das/platform/basics';
import { withApiTunnel } from '@das/relay';
import { type ClusterOptions, isMqttUrl } from '../cluster-options.js';

/** The API waits 10 s for the authority (ms). */
const replyMs = 15_000;

/** How a machine reaches its cluster. */
export type Access = Pick<ClusterOptions, 'via' | 'env' | 'signal'> & { readonly clock: Clock };

/** The reply of a cluster that still lists the node. */
export interface Renewed {
  readonly credential: NodeCredential;
  /** As the node that has replied reaches the broker. */
  readonly brokerUrl: string;
  /** The REST addresses of the nodes with the authority. */
  readonly urls: string[];
}

/** The node has replied, but with an error. */
class ReplyError extends StartError {}

/**
 * Asks all `urls` for a new credential, and returns the first. It needs no bus, so the current one may have expired.
 * @throws CredentialError if the node was removed; StartError if a later try may succeed.
 */
export async function requestRenewal(
  current: NodeCredential,
  urls: readonly string[],
  { via, ...access }: Access,
  certificateRequest?: string,
): Promise<Renewed> {
  const done = new AbortController();
  const cancel = access.clock.callAfter(replyMs, () => done.abort(new Error(`no reply within ${replyMs / 1000} s`)));
  const signal = AbortSignal.any([done.signal, ...(access.signal ? [access.signal] : [])]);
  const { createRenewal } = await import('@das/authority');
  const { request, open } = createRenewal(current, access.clock.now(), certificateRequest);
  const ask = async (url: string, tunnel?: Trust['tunnel']): Promise<Renewed> => {
    const { method, target } = toHttpRequest(api.renewNode.http, {});
    const message = { method, body: JSON.stringify(request), headers: { 'content-type': 'application/json' } };
    const response = await requestHttp(`${url}${target}`, { ...message, ca: current.ca, tunnel, signal });
    const body: unknown = JSON.parse(await response.text());
    if (!response.ok) throw toRenewalError(body);
    const reply = api.renewNode.reply.parse(body);
    // Nothing signs this address. That is safe only for NATS, which the node recognizes by the CA.
    if (current.natsJwt !== undefined && isMqttUrl(reply.brokerUrl))
      throw new ReplyError(`${url} names an MQTT broker, but this node has joined a cluster with NATS`, {
        hint: 'if the cluster has changed its broker, this machine needs a new invitation',
      });
    return { ...reply, credential: open(reply.credential) };
  };
  const tries = via ? [withApiTunnel({ ...access, name: current.name, via }, ask)] : urls.map((url) => ask(url));
  try {
    return await Promise.any(tries);
  } catch (thrown) {
    throw explainFailure(urls, (thrown as AggregateError).errors);
  } finally {
    cancel();
    done.abort();
  }
}

function toRenewalError(body: unknown): StartError {
  const { code, detail, hint } = problemSchema.parse(body);
  return code === 'UNAUTHORIZED' ? new CredentialError(detail, { hint }) : new ReplyError(detail, { hint });
}

function explainFailure(urls: readonly string[], errors: readonly unknown[]): StartError {
  const explained = [CredentialError, ReplyError, StartError].flatMap((kind) =>
    errors.filter((error): error is StartError => error instanceof kind),
  );
  if (explained[0]) return explained[0];
  const reasons = [...new Set(errors.map(getErrorMessage))];
  const where = urls.join(', ');
  const reason = reasons.join('; ');
  return /certificate/i.test(reason)
    ? new StartError(`${where} has no valid certificate of this node's cluster (${reason})`, {
        hint: 'check the address and the clock; after `das cluster rotate-keys all`, this machine needs a new invitation',
      })
    : new StartError(`no cluster at ${where} (${reason})`, {
        hint: findClusterHint,
      });
}

/** A node reaches a broker on its own machine over loopback. Other machines reach that broker at the host of the node. */
export function toReachableUrls(brokerUrls: string, nodeUrl: string): string {
  const host = new URL(nodeUrl).hostname;
  const replaceHost = (url: string, { hostname: given } = new URL(url)): string =>
    /^(127\.|(localhost|0\.0\.0\.0|\[::1?\])$)/.test(given) ? url.replace(given, host) : url;
  return brokerUrls
    .split(',')
    .map((url) => replaceHost(url))
    .join(',');
}
