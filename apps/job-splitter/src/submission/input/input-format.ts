import { Fault, type FileItem, type Submission } from '@das/contracts';

/** Checks that the options for tables can take effect. @throws Fault REQUEST_INVALID. */
export function checkInputFormat({ input, fileColumns }: Pick<Submission, 'input' | 'fileColumns'>): void {
  if (input === undefined || !('format' in input)) return;
  if (input.columnFiles !== undefined && fileColumns === undefined)
    throw new Fault('REQUEST_INVALID', 'the input has files for columns, but no column names files', {
      field: 'input.columnFiles',
      hint: 'list the columns in fileColumns',
    });
  checkUniquePaths(input.columnFiles ?? []);
  if (input.format === 'auto' || input.format === 'csv') return;
  const option = (['delimiter', 'header'] as const).find((name) => input[name] !== undefined);
  if (option === undefined) return;
  throw new Fault('REQUEST_INVALID', `the ${option} applies only to tables, but the format is ${input.format}`, {
    field: `input.${option}`,
    hint: `remove the option for the ${option}, or use --format csv`,
  });
}

/** A column names a file by its path, so a repeated path would select one of the files silently. */
function checkUniquePaths(files: readonly FileItem[]): void {
  const paths = new Set<string>();
  for (const { name } of files) {
    if (paths.has(name))
      throw new Fault('REQUEST_INVALID', `the input has several files with the path ${JSON.stringify(name)}`, {
        field: 'input.columnFiles',
        hint: 'send each path once',
      });
    paths.add(name);
  }
}
