import { type QueryClient, skipToken, useQuery } from '@tanstack/react-query';
import type { JobView } from '@das/contracts';
import { endSentence } from '../format.js';

/** Keeps the description of the input of a new job. Only the response to its submission has it. */
export const keepInputSummary = (queries: QueryClient, { id, input }: JobView): void =>
  void queries.setQueryData(['input-summary', id], input);

/** Says how the input was read, for example that empty lines were skipped. */
export function InputSummary({ job }: { readonly job: string }) {
  const { data } = useQuery<string>({ queryKey: ['input-summary', job], queryFn: skipToken });
  return data === undefined ? null : <p>{endSentence(`Input: ${data}`)}</p>;
}
