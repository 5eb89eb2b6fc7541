import { useQuery } from '@tanstack/react-query';
import { Fragment } from 'react';
import { client, useSupport } from '../api.js';

const pollMs = 15_000;

/** Links to the newest jobs that continue an ended job. */
export function RetryLinks({ id }: { readonly id: string }) {
  const { data } = useQuery({
    queryKey: ['retries', id],
    queryFn: () => client.call('GET /v1/jobs/{id}/retries', { job: id }),
    enabled: useSupport('GET /v1/jobs/{id}/retries'),
    staleTime: 0,
    refetchInterval: pollMs,
  });
  return data?.rows.map((row, i) => (
    <Fragment key={row.id}>
      {i === 0 ? ', continued by ' : ', '}
      <a href={`#/jobs/${row.id}`}>{row.id}</a> ({row.state})
    </Fragment>
  ));
}
