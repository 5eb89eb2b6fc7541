import type { OptionField } from '@das/contracts';
import { get } from '../api.js';

/** The query for the options that a job can have. */
export const fieldsQuery = {
  queryKey: ['job-options'],
  queryFn: async () => (await get<{ options: readonly OptionField[] }>('v1/job-options')).options,
  staleTime: Infinity,
};
