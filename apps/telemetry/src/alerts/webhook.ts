import { unescape } from 'node:querystring';
import type { Alert } from '@das/contracts';
import { type Clock, getErrorMessage, getBackoffMs } from '@das/kernel';
import type { Logger } from '@das/platform';
import { createWebhookMessage } from '../core/alerts/webhook-message.js';

const replyMs = 5_000;
/** Pause after the first failed request (ms). It doubles with each failure, up to `pauseMsMax`. */
const pauseMs = 1_000;
const pauseMsMax = 60_000;
/** Number of failed requests after which the failure is logged again. This takes about an hour. */
const triesPerWarning = 60;
/** Maximum number of alerts in one request. */
const batchMax = 50;

/** Sends alerts to the webhook of the operator. */
export class Webhook {
  #tries = 0;
  #nextAt = 0;
  #isBusy = false;

  constructor(
    readonly url: string,
    private readonly clock: Clock,
    private readonly log: Logger,
  ) {}

  /**
   * Sends the first alerts of the list. Sends nothing while another request runs, or during the pause after a failure. Returns the alerts
   * that the receiver has accepted. The caller must pass all other alerts again in the next call.
   * After a failure, each request contains only one alert. So an alert that the receiver always rejects does not block the others.
   */
  async send(alerts: readonly Alert[]): Promise<readonly Alert[]> {
    if (this.#isBusy || alerts.length === 0 || this.clock.monotonic() < this.#nextAt) return [];
    this.#isBusy = true;
    const next = this.#tries % alerts.length;
    const batch = this.#tries === 0 ? alerts.slice(0, batchMax) : alerts.slice(next, next + 1);
    const error = await this.#post(batch).finally(() => (this.#isBusy = false));
    if (error === undefined) {
      this.#tries = 0;
      return batch;
    }
    this.#nextAt = this.clock.monotonic() + getBackoffMs(pauseMs, this.#tries, pauseMsMax);
    if (this.#tries % triesPerWarning === 0)
      this.log.warn(
        {},
        `the alert webhook failed (${error}); it is tried again every minute; check the policy alert-webhook`,
      );
    this.#tries += 1;
    return [];
  }

  /** Returns the reason if the receiver did not accept the alerts. The URL is secret, so no message contains it. */
  async #post(alerts: readonly Alert[]): Promise<string | undefined> {
    try {
      const { url, headers } = separateLogin(this.url);
      const response = await fetch(url, {
        method: 'POST',
        headers: { 'content-type': 'application/json', ...headers },
        body: JSON.stringify(createWebhookMessage(alerts)),
        // A redirect often leads to a login page, whose status 200 would count as a delivery.
        redirect: 'manual',
        signal: AbortSignal.timeout(replyMs),
      });
      await response.body?.cancel();
      if (response.ok) return undefined;
      return `status ${response.status}${response.headers.has('location') ? ', a redirect: give the final URL' : ''}`;
    } catch (error) {
      const cause = error instanceof Error && error.cause instanceof Error ? error.cause : error;
      return getErrorMessage(cause);
    }
  }
}

/** Moves the user and the password of a URL to a header, because `fetch` rejects such a URL. */
function separateLogin(text: string): { url: URL; headers: Record<string, string> } {
  const url = new URL(text);
  const login = unescape(`${url.username}:${url.password}`);
  url.username = url.password = '';
  return { url, headers: login === ':' ? {} : { authorization: `Basic ${Buffer.from(login).toString('base64')}` } };
}
