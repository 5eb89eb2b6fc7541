import type { ObjectClient } from '@das/objects';
import { type Identity, getVisibleOwner } from '../shared/caller.js';

/** The only way from a request to the stored objects. The object of another user looks like an object that is not stored (ADR 81). */
export class UserObjects {
  constructor(private readonly all: ObjectClient) {}

  /** Returns the objects that the caller may use. A caller who sees all jobs may use all objects. */
  open(caller: Identity): ObjectClient {
    const user = getVisibleOwner(caller);
    return user === undefined ? this.all : this.all.restrictTo(user);
  }
}
