/* Views for people. No service reads them. They decode what apps/results-store/src/database/codes.ts encodes, and a test compares both. */
import { findTextField, toDecodable, toMilliseconds, toName, toTimestamp } from './decode.js';

const jobOverview = `create view job_overview as
  select
    id as job,
    no as job_no,
    name,
    owner,
    state,
    is_paused,
    generation,
    items,
    sealed as is_input_complete,
    cut as items_in_parts,
    ${toTimestamp('created_at')} as created_at,
    ${toTimestamp('finished_at')} as finished_at,
    finished_at - created_at as duration_ms,
    ${findTextField('failure', 'code')} as failure_code,
    ${findTextField('failure', 'message')} as failure_message
  from jobs`;

/**
 * The open and the ended parts as the table `p`, with their jobs as `j`. The state of an open part is null. Both halves of the union must
 * have the same types. Otherwise Postgres reads all parts to find those of one job.
 */
const allParts = `jobs j join (
    select job_no, generation, kind, from_item, to_item, tries, attempts, null::smallint as state, '' as failure,
      null::real as busy_ms, null::smallint as slot, null::smallint as queued_ms, null::smallint as start_ms,
      null::smallint as fetch_ms, null::bigint as assigned_at, null::integer as ran_ms, not_before
    from open_parts
    union all
    select job_no, generation, kind, from_item, to_item, tries, attempts, state, failure,
      busy_ms, slot, queued_ms, start_ms, fetch_ms, assigned_at, ran_ms, 0::bigint
    from parts
  ) p on p.job_no = j.no`;

const kind = toName('p.kind', ['split', 'map', 'reduce', 'gather', 'main']);

const partKey = `j.id as job,
    p.generation,
    ${kind} || ':' || p.from_item || '-' || p.to_item || case when p.tries = 0 then '' else '~' || p.tries end as part,
    ${kind} as kind,
    p.from_item,
    p.to_item,
    p.tries`;

const attempts = `${toDecodable('p.attempts')}::json`;

const toPhase = (column: string): string =>
  `case when p.slot >= 0 then ${toMilliseconds(`p.${column}`)} end as ${column}`;

/** Only a live attempt has no duration, which is the fifth value. */
const partOverview = `create view part_overview as
  select
    ${partKey},
    case
      when p.state is not null then ${toName('p.state', ['committed', 'failed', 'cancelled', 'replaced'])}
      when exists (select from json_array_elements(${attempts}) as stored where stored -> 4 is null) then 'assigned'
      else 'pending'
    end as state,
    json_array_length(${attempts}) as attempts,
    ${toTimestamp('nullif(p.not_before, 0)')} as not_before,
    ${toPhase('queued_ms')},
    ${toPhase('start_ms')},
    ${toPhase('fetch_ms')},
    p.busy_ms,
    ${findTextField('p.failure', 'code')} as failure_code,
    ${findTextField('p.failure', 'message')} as failure_message
  from ${allParts}`;

/** An attempt that was live when its job ended is still stored as live, in a part that has ended. */
const decodedAttempts = `select
    ${partKey},
    (stored ->> 0)::integer as attempt,
    stored ->> 1 as node,
    (stored ->> 2)::bigint as term,
    case when p.ran_ms >= 0 then p.assigned_at else (stored ->> 3)::bigint end as started_ms,
    case
      when p.ran_ms >= 0 then p.ran_ms
      when stored -> 4 is not null then (stored ->> 4)::bigint
      when p.state is not null then greatest(0, j.finished_at - (stored ->> 3)::bigint)
    end as duration_ms,
    case
      when stored -> 4 is null then case when p.state is null then 'running' else 'ended' end
      when stored ->> 7 = 'nodeLost' then 'lost'
      when json_typeof(stored -> 5) = 'string' then 'ended'
      when p.state = 1 then 'failed'
      when stored -> 5 is not null then 'divided'
      else 'committed'
    end as outcome,
    case
      when stored -> 4 is null then case when p.state is not null then 'the job ended' end
      when json_typeof(stored -> 5) = 'string' then stored ->> 5
      when p.state = 1 then ${findTextField('p.failure', 'message')}
      when stored ->> 5 = '0' then 'unfinished items continue in new parts'
      when stored ->> 5 = '1' then 'failed items run again in new parts'
      when stored ->> 5 = '2' then 'an item failed permanently'
    end as reason
  from ${allParts}
  cross join json_array_elements(${attempts}) as stored`;

/**
 * A commit that divides a part copies its attempt into each finished piece. The view omits these copies. In the order of the window, a copy
 * follows the same attempt of a part that contains its items.
 */
const attemptHistory = `create view attempt_history as
  select job, generation, part, kind, from_item, to_item, tries, attempt, node, term,
    ${toTimestamp('started_ms')} as started_at, duration_ms, outcome, reason
  from (
    select decoded.*, max(to_item) over same_attempt as covered_to
    from (${decodedAttempts}) as decoded
    window same_attempt as (
      partition by job, generation, kind, tries, attempt, node, started_ms, duration_ms
      order by from_item, to_item desc
      rows between unbounded preceding and 1 preceding)
  ) as compared
  where covered_to is null or covered_to < to_item`;

export const views = [jobOverview, partOverview, attemptHistory];
