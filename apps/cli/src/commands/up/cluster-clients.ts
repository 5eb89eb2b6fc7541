/*
 * Keeps a restart away from the other clients of a cluster, which may have no job yet. Each side writes its entry before it reads the
 * others, so at least one of them sees the other (ADR 25).
 */
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type ProcessIdentity, isAlive } from '@das/cluster-home';
import { tryOr } from '@das/kernel';

type Role = 'client' | 'restart';

/** The processes that use the cluster of a home, as one of them sees them. An entry counts only while its process lives. */
export class ClusterClients {
  readonly #folder: string;

  constructor(
    home: string,
    private readonly self: ProcessIdentity,
  ) {
    this.#folder = join(home, 'clients');
  }

  /** Returns false if the home is missing or cannot be written. */
  enter(role: Role): boolean {
    tryOr(() => mkdirSync(this.#folder, { mode: 0o700 }), undefined);
    return tryOr(() => {
      writeFileSync(join(this.#folder, this.#toName(role)), '', { mode: 0o600 });
      return true;
    }, false);
  }

  leave(role: Role): void {
    this.#remove(this.#toName(role));
  }

  /** Returns whether another process has this role. Deletes the entries of that role whose processes have exited. */
  async hasOther(role: Role): Promise<boolean> {
    const names = tryOr(() => readdirSync(this.#folder), []);
    const others = names.filter((name) => name.startsWith(`${role}-`) && name !== this.#toName(role));
    return (await Promise.all(others.map((name) => this.#keepIfAlive(name)))).includes(true);
  }

  /** Runs `restart` unless the cluster has another client. New clients wait until it has ended. */
  async runAlone(restart: () => Promise<void>): Promise<void> {
    try {
      if (this.enter('restart') && !(await this.hasOther('client'))) await restart();
    } finally {
      this.leave('restart');
    }
  }

  async #keepIfAlive(name: string): Promise<boolean> {
    const [, pid, started = ''] = name.split('-');
    if (await isAlive({ pid: Number(pid), started })) return true;
    this.#remove(name);
    return false;
  }

  #toName(role: Role): string {
    return `${role}-${this.self.pid}-${this.self.started}`;
  }

  #remove(name: string): void {
    tryOr(() => rmSync(join(this.#folder, name)), undefined);
  }
}
