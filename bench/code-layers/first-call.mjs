// One start of the application. Prints the time of its first call, and the longest pause of its event loop during that call.
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { connect } from '@das-node/client';

const das = await connect();
const pauses = monitorEventLoopDelay({ resolution: 1 });
pauses.enable();
const began = performance.now();
const pool = das.pool(new URL('./invoices.cjs', import.meta.url), { sandbox: true, env: [] });
const result = await pool.run('render');
const firstCallMs = Math.round(performance.now() - began);
console.log(JSON.stringify({ result, firstCallMs, pauseMs: Math.round(pauses.max / 1e6) }));
await das.close();
