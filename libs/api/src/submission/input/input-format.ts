import { Fault, type Submission } from '@das/contracts';

/** Checks that the options for tables can take effect. @throws Fault REQUEST_INVALID. */
export function checkInputFormat({ input }: Pick<Submission, 'input'>): void {
  if (input === undefined || !('format' in input)) return;
  if (input.format === 'auto' || input.format === 'csv') return;
  const option = (['delimiter', 'header'] as const).find((name) => input[name] !== undefined);
  if (option === undefined) return;
  throw new Fault('REQUEST_INVALID', `the ${option} applies only to tables, but the format is ${input.format}`, {
    field: `input.${option}`,
    hint: `remove the option for the ${option}, or use --format csv`,
  });
}
