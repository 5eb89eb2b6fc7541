import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Cancel, type Clock, getErrorMessage } from '@das/kernel';
import { replaceFile } from '@das/platform/basics';
import { z } from 'zod';
import { readNatsInfo } from './probe.js';

/** Interval at which the announced servers are read (ms). So a server that joins the NATS cluster later is saved too. */
const refreshMs = 60_000;
/** Maximum number of saved addresses. A server announces one address for each of its network interfaces. */
const addressesMax = 32;
const defaultPort = 4222;

const addressesSchema = z
  .array(z.string().refine((address) => /^[\w.:[\]-]{1,255}:\d+$/.test(address) && URL.canParse(`nats://${address}`)))
  .transform((addresses) => addresses.slice(0, addressesMax).sort());

/** The content of `<home>/nats-servers.json`. All addresses have the form `host:port`. */
const savedSchema = z.object({ given: z.array(z.string()), announced: addressesSchema });

interface Options {
  readonly home: string;
  /** The value of DAS_NATS_URL. */
  readonly natsUrl: string;
  readonly clock: Clock;
  readonly note: (message: string) => void;
}

/** Saves the addresses that an existing NATS cluster announces. With them, nodes can start while the given server is unavailable. */
export class AnnouncedServers {
  #announced: readonly string[] = [];
  #cancel: Cancel | undefined;
  readonly #given: readonly string[];
  readonly #file: string;

  constructor(private readonly options: Options) {
    this.#given = options.natsUrl.split(',').map((url) => url.replace(/^.*[/@]/, ''));
    this.#file = join(options.home, 'nats-servers.json');
  }

  /** The value of DAS_NATS_FALLBACK_URL. Undefined if no other server is known. */
  get fallbackUrl(): string | undefined {
    const scheme = this.options.natsUrl.includes('tls://') ? 'tls' : 'nats';
    const others = this.#announced.filter((address) => !this.#given.includes(address));
    return others.map((address) => `${scheme}://${address}`).join(',') || undefined;
  }

  /** Reads the saved addresses, and updates them now and then repeatedly. Never rejects. */
  async start(): Promise<void> {
    this.#cancel = this.options.clock.callEvery(refreshMs, () => void this.#refresh());
    const saved = await readFile(this.#file, 'utf8')
      .then((text) => savedSchema.parse(JSON.parse(text)))
      .catch(() => undefined);
    // The servers of another cluster must not receive the token.
    if (saved?.given.join() === this.#given.join()) this.#announced = saved.announced;
    await this.#refresh();
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  async #refresh(): Promise<void> {
    const announced = await this.#ask();
    if (announced === undefined || announced.join() === this.#announced.join() || this.#cancel === undefined) return;
    this.#announced = announced;
    await replaceFile(this.#file, `${JSON.stringify({ given: this.#given, announced })}\n`).catch((thrown: unknown) =>
      this.options.note(`the addresses of the other NATS servers cannot be saved: ${getErrorMessage(thrown)}`),
    );
  }

  /** Returns the addresses from the first server that announces any. */
  async #ask(): Promise<string[] | undefined> {
    const urls = [...new Set([...this.#given, ...this.#announced])].map((address) => `nats://${address}`);
    const replies = urls
      .filter((url) => URL.canParse(url))
      .map((url) => {
        const { hostname, port } = new URL(url);
        return readNatsInfo(hostname.replace(/^\[|\]$/g, ''), Number(port || defaultPort), this.options.clock);
      });
    return (await Promise.all(replies)).map((info) => addressesSchema.safeParse(info?.connect_urls).data).find(Boolean);
  }
}
