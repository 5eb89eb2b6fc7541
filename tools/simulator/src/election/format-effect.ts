import type { AddressedMessage } from '@das/election';

/** Kinds of messages that are too frequent for a readable transcript. */
const frequentKinds = ['heartbeat', 'heartbeatReply'];

/** Formats a message as a line of the transcript. Returns undefined if the transcript omits the message. */
export function formatEffect(to: string, message: AddressedMessage): string | undefined {
  if (frequentKinds.includes(message.kind)) return undefined;
  switch (message.kind) {
    case 'election':
      return `Election to ${to}${message.preempt === true ? ' (wants the lead)' : ''}${message.yields === true ? ' (yields)' : ''}`;
    case 'ok':
      return `OK to ${to}${message.leader === undefined ? '' : ` (${message.leader.node} leads in term ${message.leader.term})`}`;
    case 'preVote':
      return `PreVote for round ${message.round} to ${to}`;
    case 'vote':
      return `Vote in round ${message.round} to ${to}${message.handOver === undefined ? '' : ` (handed over by ${message.handOver.leader})`}`;
    case 'voteReply':
      return `${message.granted ? 'yes' : 'no'} to ${to}${message.pre ? ' before' : ' in'} round ${message.round}${message.reason === undefined ? '' : ` (${message.reason})`}`;
    case 'resign':
      return `Resign from round ${message.round} to ${to}${message.to === undefined ? '' : `, for ${message.to}`}`;
    default:
      return `${message.kind} to ${to}`;
  }
}
