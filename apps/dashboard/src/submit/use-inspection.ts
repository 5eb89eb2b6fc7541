import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { client } from '../api.js';
import { useSettled } from '../ui/settled.js';
import type { Draft } from './draft.js';

/** Time after the last key press before the script is checked (ms). */
const typingMs = 400;

/** Checks the script without running it: which functions does it define, and where is its first syntax error? */
export function useInspection({ kind, filename, text }: Draft) {
  const settled = useSettled(text, typingMs);
  // A command that starts with `#!` is not checked, because it can have any language.
  const isChecked = settled.trim() !== '' && !(kind === 'command' && settled.startsWith('#!'));
  const language = kind === 'command' ? { language: kind } : {};
  const query = useQuery({
    queryKey: ['inspect', kind, filename, settled],
    queryFn: () => client.call('POST /v1/scripts/inspect', { ...language, filename, text: settled }),
    enabled: isChecked,
    placeholderData: keepPreviousData,
    staleTime: Infinity,
    gcTime: 10_000,
  });
  return { ...query, isChecked };
}
