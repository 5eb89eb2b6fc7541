import { connect } from 'node:net';
import { type Clock, tryOr } from '@das/kernel';

/** The INFO message that a NATS server sends to every new connection. The type contains only the fields that are used here. */
export interface NatsInfo {
  readonly server_name?: string;
  /** Not validated. */
  readonly version?: unknown;
}

/** Maximum time to wait for the INFO message of a server (ms). */
const infoTimeoutMs = 1_000;
const infoBytesMax = 64 * 1024;

/**
 * Returns the INFO message of the NATS server at this address. Returns undefined if no server accepts the connection or replies in time.
 * Returns `{}` if the server is not a NATS server.
 */
export function readNatsInfo(host: string, port: number, clock: Clock): Promise<NatsInfo | undefined> {
  return new Promise((resolve) => {
    const socket = connect({ host, port });
    let text = '';
    const end = (reply?: NatsInfo): void => {
      cancel();
      socket.destroy();
      resolve(reply);
    };
    const cancel = clock.callAfter(infoTimeoutMs, end);
    socket.on('error', () => end());
    socket.on('close', () => end());
    socket.on('data', (data) => {
      text += data.toString();
      if (text.includes('\r\n')) end(parseInfo(text));
      else if (text.length > infoBytesMax) end({});
    });
  });
}

/** Parses the first line that a server has sent. Returns `{}` if the line is not a valid INFO message. */
function parseInfo(text: string): NatsInfo {
  const line = text.slice(0, text.indexOf('\r\n'));
  return tryOr(() => (line.startsWith('INFO ') ? (JSON.parse(line.slice('INFO '.length)) as NatsInfo) : {}), {});
}
