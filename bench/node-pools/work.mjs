// The work that all products run. BullMQ passes a job, whose data is the item.

/** Computes for `ms`, and returns the next number. */
export function work({ n, ms }) {
  const end = performance.now() + ms;
  while (performance.now() < end);
  return n + 1;
}

export default async (job) => work(job.data);
