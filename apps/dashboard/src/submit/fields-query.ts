import { client } from '../api.js';

/** The query for the options that a job can have. */
export const fieldsQuery = {
  queryKey: ['job-options'],
  queryFn: async () => (await client.call('GET /v1/job-options', {})).options,
  staleTime: Infinity,
};
