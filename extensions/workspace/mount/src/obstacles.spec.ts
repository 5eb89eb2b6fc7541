import { formatLauncherInstall } from '@das/sandbox';
import { explainFailure } from './obstacles.js';

const ubuntu = { 'kernel.apparmor_restrict_unprivileged_userns': '1' };
const ada = { uid: 1_000, gid: 1_002, group: 'lab' };
const explain = (step: 'namespaces' | 'mount', kernel: Record<string, string>, user = ada): string => {
  const { remedy, command } = explainFailure({ step, code: 'EACCES', message: 'denied' }, kernel, user);
  return `${remedy}: ${command}`;
};

it.each(['namespaces', 'mount'] as const)('names the group and one command if AppArmor denies the step %s', (step) => {
  const remedy = explain(step, ubuntu);
  expect(remedy.slice(remedy.indexOf('group'))).toBe(`group lab gain user namespaces: ${formatLauncherInstall(1_002)}`);
});

it('offers no launcher to root, or if another setting forbids user namespaces', () => {
  expect(explain('namespaces', ubuntu, { ...ada, uid: 0 })).toMatch(/^in a container/);
  expect(explain('namespaces', { ...ubuntu, 'user.max_user_namespaces': '0' })).toMatch(/max_user_namespaces=15000$/);
});

it.each(['device', 'namespaces', 'mount', 'proc'] as const)('names the chart if the step %s fails in a pod', (step) => {
  const { remedy } = explainFailure({ step, code: 'EPERM', message: 'denied' }, ubuntu, ada, true);
  expect(remedy).toMatch(/^set the value worker.remoteExecution.device of the Helm chart/);
});

it('gives root a command without sudo', () => {
  expect(explain('namespaces', { 'user.max_user_namespaces': '0' }, { ...ada, uid: 0 })).toMatch(/^run: sysctl /);
});
