import type { JobGroup } from '@das/contracts';
import { describeJobs } from '../cluster/headline.js';
import { formatCount, formatHour, formatNumber } from '../format.js';
import { useLive } from '../live/connection.js';
import { replaceQuery, useTitle } from '../route.js';
import { useSettled } from '../ui/settled.js';
import { StateShape, stateNames } from '../ui/state.js';
import ui from '../ui/ui.module.css';
import { describeFailures } from './describe-failures.js';
import { HoursChart, countAll } from './hours-chart.js';
import { JobList } from './job-list.js';
import styles from './jobs.module.css';
import { type Filter, parseGroups, useSummary } from './use-rows.js';

const order: readonly JobGroup[] = ['running', 'waiting', 'failed', 'succeeded', 'cancelled'];
/** Time after the last key press before the search starts (ms). */
const typingMs = 250;

/** The list of all stored jobs, with filters to find one of them. */
export function JobsPage({ query }: { readonly query: URLSearchParams }) {
  const search = query.get('search') ?? '';
  const filter: Filter = {
    state: query.get('state') ?? '',
    search: useSettled(search.trim(), typingMs),
    before: /^\d{1,15}$/.exec(query.get('before') ?? '')?.[0] ?? '',
    tenant: query.get('tenant') ?? '',
  };
  const summary = useSummary().data;
  const live = useLive('jobs')?.counts;
  const counts = summary === undefined ? live : { ...summary.counts, ...live };
  const all = counts === undefined ? undefined : order.reduce((sum, group) => sum + counts[group], 0);
  // In a new cluster, all jobs are from the same hour. The chart would then have a single bar.
  const hasHours = summary !== undefined && summary.hours.filter((hour) => countAll(hour) > 0).length > 1;
  useTitle('Jobs · DAS Node');
  return (
    <div className={styles.page}>
      <div className={ui.head}>
        <div>
          <h1>{all === undefined ? 'Jobs' : formatCount(all, 'job')}</h1>
          <p>
            {summary === undefined
              ? '\u00a0'
              : `${describeJobs({ ...summary.counts, ...live })} ${describeFailures(summary)}`}
          </p>
        </div>
      </div>
      <section className={`${ui.panel} ${styles.panel}`} aria-label="Jobs">
        <div className={styles.filters}>
          <div className={styles.chips} role="group" aria-label="States">
            {order.map((group) => (
              <GroupButton key={group} group={group} count={counts?.[group]} filter={filter} />
            ))}
          </div>
          {filter.before !== '' && <FilterButton name="before" text={`Before ${formatHour(Number(filter.before))}`} />}
          {filter.tenant !== '' && <FilterButton name="tenant" text={`Tenant ${filter.tenant}`} />}
          <SearchField search={search} />
        </div>
        {hasHours && <HoursChart hours={summary.hours} before={filter.before} />}
        <JobList key={JSON.stringify(filter)} filter={filter} />
      </section>
    </div>
  );
}

const FilterButton = ({ name, text }: { readonly name: keyof Filter; readonly text: string }) => (
  <button type="button" className={styles.chip} aria-pressed onClick={() => replaceQuery({ [name]: '' })}>
    {text}
    <StateShape state="failed" />
    <span className={ui.hiddenText}>Remove this filter</span>
  </button>
);

interface GroupProps {
  readonly group: JobGroup;
  readonly count: number | undefined;
  readonly filter: Filter;
}

function GroupButton({ group, count, filter }: GroupProps) {
  const selected = parseGroups(filter);
  const isSelected = selected.includes(group);
  const next = isSelected ? selected.filter((other) => other !== group) : [...selected, group];
  return (
    <button
      type="button"
      className={styles.chip}
      aria-pressed={isSelected}
      onClick={() => replaceQuery({ state: next.join(',') })}
    >
      <span className={`${ui.state} ${ui[group]}`}>
        <StateShape state={group} />
      </span>
      {stateNames[group]} <b>{count === undefined ? '' : formatNumber(count)}</b>
    </button>
  );
}

const SearchField = ({ search }: { readonly search: string }) => (
  <input
    type="search"
    className={`${ui.field} ${styles.search}`}
    placeholder="Name, ID, tenant or error"
    aria-label="Search all jobs"
    value={search}
    onChange={({ target }) => replaceQuery({ search: target.value })}
  />
);
