import { mkdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { replaceFileSync } from '@das/atomic-fs';
import { tryOr } from '@das/kernel';
import { createUuid } from '@das/platform';
import { z } from 'zod';

const recordSchema = z.object({ id: z.uuid(), drained: z.boolean() });
type Identity = z.infer<typeof recordSchema>;

/** The ID of this node, and whether an operator has drained it. Both are stored in a file, so that they survive a restart. */
export class NodeRecord {
  #identity: Identity | undefined;

  constructor(
    private readonly path: string,
    /** Called if the file cannot be written. In this case, the node gets a new ID when it restarts. */
    private readonly onFault: (error: unknown) => void,
  ) {}

  get identity(): Identity {
    return (this.#identity ??= this.#read() ?? this.#create());
  }

  /** Saves whether the node is drained. @throws the system error if the disk rejects the write. The state is then unchanged. */
  setDrained(drained: boolean): void {
    const next = { ...this.identity, drained };
    this.#write(next);
    this.#identity = next;
  }

  #read(): Identity | undefined {
    return tryOr(() => recordSchema.safeParse(JSON.parse(readFileSync(this.path, 'utf8'))).data, undefined);
  }

  #write(identity: Identity): void {
    mkdirSync(dirname(this.path), { recursive: true });
    replaceFileSync(this.path, JSON.stringify(identity));
  }

  #create(): Identity {
    const created = { id: createUuid(), drained: false };
    try {
      this.#write(created);
    } catch (error) {
      this.onFault(error);
    }
    return created;
  }
}
