import { locateFile } from '@das/kernel/installation';
import { findProgram, formatProcessTitle, readEnvironment } from '@das/platform/basics';

/** Returns the program and the arguments that run a Python script of the installation. `role` is a part of the title of the process. */
export function createHelperCommand(script: string, role: string): [program: string, args: string[]] {
  // The PATH can begin with an environment that lies in a project, which nodes may change.
  const python = findProgram('python3', `/usr/bin:${readEnvironment()['PATH'] ?? ''}`) ?? 'python3';
  return [python, ['-I', '-S', '-B', '-X', 'utf8', locateFile(script), formatProcessTitle(role)]];
}
