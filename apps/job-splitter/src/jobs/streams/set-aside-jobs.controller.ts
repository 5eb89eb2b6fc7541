import {
  type RequestOf,
  api,
  listSetAsideJobs,
  redeliverSetAsideJobs,
  removeSetAsideJob,
  setJobAside,
} from '@das/contracts';
import { StoreClient } from '@das/store-client';
import { Controller } from '@nestjs/common';
import { type Call, CallParameter, Serves } from '../../operations/serves.js';
import { type Caller, requireScope } from '../../shared/caller.js';

/** The jobs that consumer groups have set aside (ADR 33). Operators get the alert, so they may act for the user of a group. */
@Controller()
export class SetAsideJobsController {
  constructor(private readonly store: StoreClient) {}

  @Serves(api.setJobAside)
  async setAside(request: RequestOf<typeof api.setJobAside>, @CallParameter() { caller }: Call) {
    return (await this.store.ask(setJobAside, { ...request, owner: caller.user })).body;
  }

  @Serves(api.listSetAsideJobs)
  async list({ owner, ...request }: RequestOf<typeof api.listSetAsideJobs>, @CallParameter() { caller }: Call) {
    return (await this.store.ask(listSetAsideJobs, { ...request, owner: chooseGroupOwner(caller, owner) })).body;
  }

  @Serves(api.redeliverSetAsideJobs)
  async redeliver(
    { owner, ...request }: RequestOf<typeof api.redeliverSetAsideJobs>,
    @CallParameter() { caller }: Call,
  ) {
    return (await this.store.ask(redeliverSetAsideJobs, { ...request, owner: chooseGroupOwner(caller, owner) })).body;
  }

  @Serves(api.removeSetAsideJob)
  async remove({ owner, ...request }: RequestOf<typeof api.removeSetAsideJob>, @CallParameter() { caller }: Call) {
    return (await this.store.ask(removeSetAsideJob, { ...request, owner: chooseGroupOwner(caller, owner) })).body;
  }
}

/** @throws Fault SCOPE_MISSING. */
function chooseGroupOwner(caller: Caller, owner = caller.user): string {
  if (owner !== caller.user) requireScope(caller, 'operate', 'a consumer group of another user');
  return owner;
}
