// Runs a node in a cgroup with a CPU quota. This process enters the cgroup before it starts the node, so that the node's services and
// workers share the quota.
import { writeFileSync } from 'node:fs';

const group = process.env.DAS_BENCH_CGROUP;
if (group) writeFileSync(`${group}/cgroup.procs`, String(process.pid));
await import(String(process.env.DAS_NODE_PROGRAM));
