/** The six services of a node. */
export const serviceNames = [
  'membership',
  'election',
  'job-splitter',
  'executor',
  'results-store',
  'telemetry',
] as const;
export type ServiceName = (typeof serviceNames)[number];
