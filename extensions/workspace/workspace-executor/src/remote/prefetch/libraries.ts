import type { Access, Prefetcher, SoftwareSource } from './prefetcher.js';

/** Fetches the shared libraries of a program before its loader searches them. The file service reads their names from the program. */
export class LibraryPrefetcher implements Prefetcher {
  /** The programs and libraries whose needs are known or requested. */
  readonly #seen = new Set<string>();

  constructor(private readonly software: SoftwareSource) {}

  observe(access: Access): void {
    if (access.kind !== 'read' || !access.isSoftware) return;
    const { path, entry, extent } = access.wanted;
    const mayBeLoaded = (entry.mode & 0o111) !== 0 || /\.(so(\.\d+)*|node)$/.test(path);
    if (extent === 0 && mayBeLoaded && !this.#seen.has(path)) this.#fetchLibraries(path).catch(() => undefined);
  }

  async #fetchLibraries(program: string): Promise<void> {
    const { link, index } = this.software;
    this.#seen.add(program);
    const reply = await link.ask({ ask: 'hints', path: program });
    if (reply.answer !== 'hints') return;
    for (const { path, facts, extents } of reply.paths) {
      index.learn(path, facts);
      if (extents.length > 0) this.#seen.add(path);
    }
    const wanted = reply.paths.flatMap(({ path, extents }) => index.listKnown(path, extents));
    this.software.prefetch(wanted, true);
  }
}
