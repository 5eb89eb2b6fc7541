import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { getErrorMessage } from '@das/kernel';
import { replaceFile } from '@das/platform/basics';
import { z } from 'zod';

/** Maximum number of saved addresses. A server announces one address for each of its network interfaces. */
const addressesMax = 32;

const addressesSchema = z
  .array(z.string().refine((address) => /^[\w.:[\]-]{1,255}:\d+$/.test(address) && URL.canParse(`nats://${address}`)))
  .transform((addresses) => addresses.slice(0, addressesMax).sort());

/** The content of `<home>/nats-servers.json`. All addresses have the form `host:port`. */
const savedSchema = z.object({ given: z.array(z.string()), announced: addressesSchema });

interface Options {
  readonly home: string;
  /** The value of DAS_NATS_URL. */
  readonly natsUrl: string;
  readonly note: (message: string) => void;
}

/** Saves the addresses that an existing NATS cluster announces. With them, nodes can start while the given server is unavailable. */
export class AnnouncedServers {
  #announced: readonly string[] = [];
  #saved = Promise.resolve();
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

  get addresses(): readonly string[] {
    return this.#announced;
  }

  /** Returns `natsUrl` with the announced servers first, so that a node does not wait for a server that was replaced. */
  putFirst(natsUrl: string): string {
    const given = natsUrl.split(',');
    // A host name outlasts the addresses behind it.
    if (this.#announced.length < 2 || given.some((url) => /^\w+:\/\/[\d.-]*[a-z]/i.test(url))) return natsUrl;
    const announced = this.#announced.map((address) => `tls://${address}`);
    return [...new Set([...given.filter((url) => announced.includes(url)), ...announced, ...given])].join(',');
  }

  /** Reads the saved addresses. Never rejects. */
  async load(): Promise<void> {
    const saved = await readFile(this.#file, 'utf8')
      .then((text) => savedSchema.parse(JSON.parse(text)))
      .catch(() => undefined);
    // The servers of another cluster must not receive the token.
    if (saved?.given.join() === this.#given.join()) this.#announced = saved.announced;
  }

  /** Saves the addresses that a server has announced to a node, if they are valid and one of them is new. */
  record(addresses: unknown): void {
    const announced = addressesSchema.safeParse(addresses).data ?? [];
    // A list that only became shorter means that a server is down. That server may be the first to run again.
    if (announced.every((address) => this.#announced.includes(address))) return;
    this.#announced = announced;
    this.#saved = this.#saved
      .then(() => replaceFile(this.#file, `${JSON.stringify({ given: this.#given, announced })}\n`))
      .catch((thrown: unknown) =>
        this.options.note(`the addresses of the other NATS servers cannot be saved: ${getErrorMessage(thrown)}`),
      );
  }

  /** Resolves when all recorded addresses are saved. Never rejects. */
  flush(): Promise<void> {
    return this.#saved;
  }
}
