import { keepPreviousData, queryOptions, useQuery } from '@tanstack/react-query';
import { client, queries } from '../api.js';
import { useSettled } from '../ui/settled.js';
import type { Draft } from './draft.js';

type Script = Pick<Draft, 'kind' | 'filename' | 'text'>;

/** Time after the last key press before the script is checked (ms). */
const typingMs = 400;

/** A command that starts with `#!` is not checked, because it can have any language. */
const canCheck = ({ kind, text }: Script): boolean =>
  text.trim() !== '' && !(kind === 'command' && text.startsWith('#!'));

const toQuery = ({ kind, filename, text }: Script) =>
  queryOptions({
    queryKey: ['inspect', kind, filename, text],
    queryFn: () =>
      client.call('POST /v1/scripts/inspect', { ...(kind === 'command' && { language: kind }), filename, text }),
    staleTime: Infinity,
    gcTime: 10_000,
  });

/** Checks the script without running it: which functions does it define, and where is its first syntax error? */
export function useInspection({ kind, filename, text }: Draft) {
  const script = { kind, filename, text: useSettled(text, typingMs) };
  const isChecked = canCheck(script);
  const { data, error } = useQuery({ ...toQuery(script), enabled: isChecked, placeholderData: keepPreviousData });
  return { data: isChecked ? data : undefined, error, isChecked };
}

/** Like {@link useInspection}, but for the text as it is now. @throws RequestError. */
export const inspect = async (script: Script) => (canCheck(script) ? queries.fetchQuery(toQuery(script)) : undefined);
