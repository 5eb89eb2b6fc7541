import type { ServerResponse } from 'node:http';
import { BadRequestException, Body, Controller, HttpCode, HttpStatus, Post, Res } from '@nestjs/common';
import { type Ranking, RankingService } from './ranking.service.js';

/** Maximum length of a query (characters). A pattern with a dozen clauses has a few hundred. */
const queryLengthMax = 2_000;

/** Ranks the answers of a DAS server. A caller chooses only the query, and never the code or the server. */
@Controller('ranking')
export class RankingController {
  constructor(private readonly rankings: RankingService) {}

  /** Accepts JSON or a form with the field `query`, and responds when the job has ended. */
  @Post()
  @HttpCode(HttpStatus.OK)
  rank(
    @Res({ passthrough: true }) response: ServerResponse,
    @Body() body: Record<string, unknown> = {},
  ): Promise<Ranking> {
    const { query, ...others } = body;
    if (typeof query !== 'string' || query.trim() === '' || query.length > queryLengthMax)
      throw new BadRequestException(
        `query must be a MeTTa expression of at most ${queryLengthMax} characters, such as (Similarity $a $b)`,
      );
    const [other] = Object.keys(others);
    if (other !== undefined) throw new BadRequestException(`the only field is query, so remove ${other}`);
    const left = new AbortController();
    response.once('close', () => left.abort());
    return this.rankings.rank(query, left.signal);
  }
}
