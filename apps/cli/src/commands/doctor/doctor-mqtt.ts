import type { Finding } from '@das/contracts';
import { readHomeRecord, resolveOwnHome, resolveToken } from '@das/cluster-home';
import type { Context } from '../../context.js';
import { listErrorLines } from '../../errors.js';
import { readCredential } from '../join/enrol.js';

/** A broker without TCP_NODELAY holds each reply back for 40 ms. */
const slowRequestMs = 35;

/** Checks the MQTT broker at `url`: whether it accepts this machine, whether it is suitable, and how long a request takes. */
export async function checkMqtt({ io, options, clock }: Context, url: string): Promise<Finding> {
  try {
    // This module loads slowly, and no other command needs it.
    const { loadCommonConfig, measureMqttRequest } = await import('@das/platform/mqtt');
    const home = resolveOwnHome(options, io);
    const record = home === undefined ? undefined : await readHomeRecord(home);
    const via = record?.join?.options.via;
    if (via)
      return { level: 'ok', what: 'mqtt', message: `not checked: this machine reaches ${url} only through ${via}` };
    const token = home === undefined ? io.env['DAS_TOKEN'] : resolveToken(home, io.env);
    const own = { DAS_NODE: 'doctor', DAS_MQTT_URL: url, DAS_TOKEN: token, DAS_CONNECT_TIMEOUT_MS: '100' };
    const config = { ...loadCommonConfig({ ...io.env, ...own }), DAS_MQTT_URL: url };
    const credential = home && record?.joined ? await readCredential(home, record.joined.name) : undefined;
    return checkRequestLatency(url, await measureMqttRequest(config, clock, credential?.busToken));
  } catch (thrown) {
    return {
      level: 'fault',
      what: 'mqtt',
      message: listErrorLines(thrown).join('; '),
    };
  }
}

/** Returns the finding for a broker at which a request takes `ms`. */
export function checkRequestLatency(url: string, ms: number): Finding {
  const message = `a request through ${url} takes ${ms.toFixed(1)} ms`;
  if (ms < slowRequestMs) return { level: 'ok', what: 'mqtt', message };
  const advice = 'unless the broker is far away, add `set_tcp_nodelay true` to mosquitto.conf and restart it';
  return { level: 'warning', what: 'mqtt', message: `${message}, which slows down every job; ${advice}` };
}
