import { Controller, Get, HttpCode, Inject, Post, Query, Req } from '@nestjs/common';
import type { KeysView, MembersView } from '@das/contracts';
import { CLOCK } from '@das/platform';
import type { Clock } from '@das/kernel';
import type { Request } from 'express';
import { readJson } from '../body/body.js';
import { Cluster } from './cluster.js';
import { GossipKeyRotation } from './gossip-key-rotation.js';
import { noQuery, parseQuery } from '../openapi/query.js';

/** Maximum size of a request to change keys, in bytes. Such a request has one key and one action. */
const bodyBytesMax = 1_024;

/** Routes for the members of the gossip protocol and its encryption keys. */
@Controller('v1')
export class MembersController {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly cluster: Cluster,
    private readonly rotation: GossipKeyRotation,
  ) {}

  @Get('members')
  listMembers(@Query() query: unknown): Promise<MembersView> {
    parseQuery(noQuery, query);
    return this.cluster.readMembersView();
  }

  @Get('gossip/keys')
  listKeys(@Query() query: unknown): Promise<KeysView> {
    parseQuery(noQuery, query);
    return this.rotation.list();
  }

  @Post('gossip/keys')
  @HttpCode(200)
  async change(@Req() request: Request): Promise<KeysView> {
    return this.rotation.change(await readJson(request, this.clock, bodyBytesMax));
  }
}
