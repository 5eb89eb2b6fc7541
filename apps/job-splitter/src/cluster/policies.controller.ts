import {
  Fault,
  type RequestOf,
  api,
  getLeader,
  parsePolicy,
  policyNames,
  readPolicies,
  setPolicy,
  toPolicyView,
} from '@das/contracts';
import type { NodeId } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { BUS, CommonSettings, loadSecretBox } from '@das/platform';
import { StoreClient } from '@das/store-client';
import { Controller, Inject, Req } from '@nestjs/common';
import type { Request } from 'express';
import { Serves } from '../operations/serves.js';
import { getCaller, requireTokenHash } from '../shared/caller.js';

/** Lists and changes the policies of the cluster. */
@Controller()
export class PoliciesController {
  readonly #clusterId: string;

  constructor(
    @Inject(BUS) private readonly bus: ServiceBus,
    private readonly store: StoreClient,
    settings: CommonSettings,
  ) {
    this.#clusterId = loadSecretBox(settings)?.clusterId ?? '';
  }

  @Serves(api.listPolicies)
  async list() {
    const { texts } = (await this.store.ask(readPolicies, {})).body;
    return { policies: policyNames.map((name) => toPolicyView(texts, name)) };
  }

  @Serves(api.getJobDefaults)
  async getJobDefaults(_: RequestOf<typeof api.getJobDefaults>, @Req() request: Request) {
    const { texts, database } = (await this.store.ask(readPolicies, {})).body;
    return {
      sandbox: parsePolicy(texts, 'sandbox'),
      user: getCaller(request).user,
      cluster: this.#clusterId,
      database,
    };
  }

  @Serves(api.setPolicy)
  async set(change: RequestOf<typeof api.setPolicy>, @Req() request: Request) {
    const caller = getCaller(request);
    const texts = { [change.name]: change.value };
    const tokenHash = requireTokenHash(caller);
    await Promise.all(parsePolicy(texts, 'election-voters').map((node) => this.#checkVoter(node)));
    const { body } = await this.store.ask(setPolicy, { ...change, tokenHash });
    const view = toPolicyView(texts, change.name);
    caller.audit({ action: 'config.set', object: view.name, detail: { value: view.value, ...body } });
    return { ...view, ...body };
  }

  /** With misspelled voters, the cluster would not start again, and so nobody could correct them. */
  async #checkVoter(node: NodeId): Promise<void> {
    await this.bus.request(getLeader, {}, { node, once: true }).catch((cause: unknown) => {
      const hint = 'start it first, or choose among the nodes of das nodes';
      throw new Fault('NODE_NOT_FOUND', `${node} cannot vote, because it is not a running control node`, {
        hint,
        cause,
      });
    });
  }
}
