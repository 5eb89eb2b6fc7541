/** SQL for the current time of the database (ms). Released migrations contain this text, so it must not change. */
export const now = '(extract(epoch from clock_timestamp()) * 1000)::bigint';
