import { connect } from '@nats-io/transport-node';

/** A stock client of a broker, which uses no code of this project. */
export interface BusListener extends AsyncDisposable {
  /** All messages so far. `json` omits the raw bytes that can follow the JSON. */
  readonly messages: readonly { readonly subject: string; readonly json: string }[];
  publish(subject: string, text: string): Promise<unknown>;
}

const cutJson = (payload: Uint8Array, bodyBytes: string | undefined): string =>
  Buffer.from(bodyBytes ? payload.subarray(0, Number(bodyBytes)) : payload).toString();

/** Listens with the JavaScript client of NATS. `*` in a subject matches one word. */
export async function listenToNats(url: string, token: string, subjects: readonly string[]): Promise<BusListener> {
  const nats = await connect({ servers: url, token });
  const messages: BusListener['messages'][number][] = [];
  for (const subject of subjects)
    nats.subscribe(subject, {
      callback: (_, { data, headers }) =>
        void messages.push({ subject, json: cutJson(data, headers?.get('das-body')) }),
    });
  await nats.flush();
  return {
    messages,
    publish: (subject, text) => Promise.resolve(nats.publish(subject, text)),
    [Symbol.asyncDispose]: () => nats.close(),
  };
}
