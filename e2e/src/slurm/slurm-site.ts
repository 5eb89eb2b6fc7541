// A site with two compute nodes, which an ordinary user runs with Debian's Slurm.
import { hostname } from 'node:os';
import { join } from 'node:path';
import { freePort } from '@das/embedded-servers';
import { until, writeFiles } from '../support/harness.js';
import type { Terminal } from '../pages/machine.js';

async function formatConfiguration(folder: string, user: string): Promise<string> {
  const host = hostname().split('.')[0];
  const formatNode = async (name: string) =>
    `NodeName=${name} NodeHostname=${host} NodeAddr=127.0.0.1 Port=${await freePort()} CPUs=1 RealMemory=2000`;
  return `ClusterName=test
SlurmctldHost=${host}(127.0.0.1)
SlurmctldPort=${await freePort()}
SlurmUser=${user}
SlurmdUser=${user}
AuthInfo=socket=${folder}/munge.socket
StateSaveLocation=${folder}/state
SlurmdSpoolDir=${folder}/%n
SlurmctldPidFile=${folder}/slurmctld.pid
SlurmdPidFile=${folder}/%n.pid
SlurmctldLogFile=${folder}/slurmctld.log
SlurmdLogFile=${folder}/%n.log
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
MpiDefault=none
MailProg=/bin/true
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU_Memory
DefMemPerCPU=1500
SlurmdParameters=config_overrides
SchedulerParameters=batch_sched_delay=0,sched_interval=1
ReturnToService=2
${await formatNode('c1')}
${await formatNode('c2')}
PartitionName=short Nodes=c1,c2 Default=YES MaxTime=600 State=UP
PartitionName=closed Nodes=c1,c2 State=DOWN
`;
}

/** Starts Slurm with its own configuration, ports and key. Later lines of the terminal use it. */
export async function startSlurm({ folder, shell }: Terminal): Promise<void> {
  const user = (await shell('mkdir slurm slurm/{state,c1,c2}; id -un')).stdout.trim();
  await writeFiles(folder, { 'slurm/slurm.conf': await formatConfiguration(join(folder, 'slurm'), user) });
  const files = ['key', 'pid', 'log', 'seed'].map((name) => `--${name}-file=$PWD/munge.${name}`).join(' ');
  const started = await shell(`PATH=$PATH:/usr/sbin SLURM_CONF=$PWD/slurm/slurm.conf
    (cd slurm; umask 077; head -c 128 /dev/urandom > munge.key
    munged --force --socket=$PWD/munge.socket ${files} && slurmctld && slurmd -N c1 && slurmd -N c2)`);
  expect(started).toMatchObject({ code: 0 });
  await until('both machines are idle', async () => (await shell('sinfo -hp short -o "%D %T"')).stdout === '2 idle\n');
}

/** Cancels all jobs, and waits until the daemons have exited. */
export async function stopSlurm({ shell }: Terminal): Promise<void> {
  try {
    // After a failed test, an allocator would replace the cancelled jobs.
    await shell('das down; scancel --me');
    await until('the queue is empty', async () => (await shell('squeue -h')).stdout === '');
  } finally {
    await shell(`for name in c1 c2 slurmctld munge; do
      pid=$(cat slurm/$name.pid) && kill $pid && while grep -qs '^State:.[^Z]' /proc/$pid/status; do sleep 0.1; done
    done`);
  }
}
