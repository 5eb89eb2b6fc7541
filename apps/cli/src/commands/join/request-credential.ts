import { NoClusterError, ProblemError } from '@das/api-client';
import { type JoinReply, type NodePermit, api, softwareVersion } from '@das/contracts';
import { type Clock, getErrorMessage } from '@das/kernel';
import {
  type Trust,
  PinMismatchError,
  StartError,
  createStartWait,
  fetchPinnedCa,
  waitsWithoutLimit,
} from '@das/platform/basics';
import { withApiTunnel } from '@das/relay';
import { CliClient } from '../../client/cli-client.js';
import type { Context } from '../../context.js';
import { type StartOptions, parseRelayOptions } from '../up/up-options.js';
import { type Invitation, inviteHint } from './invitation.js';

/** Pause between two tries to join (ms). */
const joinAgainMs = 1_000;

/**
 * Verifies the cluster by the pin, and then sends the invitation and the public keys. In a container, it waits for the cluster.
 * @throws PinMismatchError; ProblemError; StartError if the cluster cannot be reached.
 */
export async function requestCredential(
  { options, io, clock, say }: Context<StartOptions>,
  invitation: Invitation,
  { name, natsKey, certificateRequest }: Record<'name' | 'natsKey' | 'certificateRequest', string>,
  permit: NodePermit,
): Promise<JoinReply> {
  const send = async (url: string, tunnel?: Trust['tunnel']): Promise<JoinReply> => {
    const client = await openCluster(url, invitation, clock, tunnel);
    return client.call(api.joinNode, {
      ...describeApplicant(invitation, { name, natsKey }, clock),
      certificateRequest,
      permit,
    });
  };
  const { via } = parseRelayOptions(options);
  const wait = createStartWait(clock, { timeoutMs: 0, pauseMs: joinAgainMs }, say);
  for (;;) {
    try {
      return await (via ? withApiTunnel({ name, via, clock, env: io.env }, send) : send(invitation.url));
    } catch (thrown) {
      if (!waitsWithoutLimit(io.env) || !isOutage(thrown)) throw thrown;
      await wait(getErrorMessage(thrown));
    }
  }
}

/** Returns whether a later request can succeed. A refused invitation and a foreign CA are final. */
const isOutage = (thrown: unknown): boolean =>
  thrown instanceof ProblemError
    ? thrown.status >= 500
    : thrown instanceof NoClusterError || thrown instanceof StartError;

/** Returns a client for a cluster that has the CA of the invitation. @throws PinMismatchError, StartError. */
export const openCluster = async (
  url: string,
  invitation: Invitation,
  clock: Clock,
  tunnel?: Trust['tunnel'],
): Promise<CliClient> =>
  new CliClient({ urls: [url], token: undefined, ca: await fetchCa(url, invitation, tunnel), tunnel }, clock);

/** Returns the fields that every request to join has. */
export function describeApplicant(
  { token }: Invitation,
  { name, natsKey }: Record<'name' | 'natsKey', string>,
  clock: Clock,
) {
  return { invitation: token, name, natsKey, version: softwareVersion, clock: clock.now() };
}

async function fetchCa(url: string, invitation: Invitation, tunnel: Trust['tunnel']): Promise<string> {
  try {
    return await fetchPinnedCa(url, invitation.pin, tunnel);
  } catch (thrown) {
    if (thrown instanceof PinMismatchError)
      throw new PinMismatchError(`the CA at ${invitation.url} is not the one of the invitation; no secret was sent`, {
        hint: `check the address, or ${inviteHint}`,
      });
    throw new StartError(`no cluster at ${invitation.url}: ${getErrorMessage(thrown)}`, {
      hint: 'check that the cluster runs, and that its firewall permits this port; use --via if this machine reaches only a relay',
    });
  }
}
