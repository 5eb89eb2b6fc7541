/* Options of GNU parallel that `das run` does not have. Each hint names the way that works here. */
import { UsageError } from '../parse.js';

/** The way to pair two lists instead of combining them. */
export const linkHint =
  'write the pairs as rows below the line a,b, and use them: das run --input pairs.csv echo {a} {b}';

/** The way to keep the shell away from the arguments. */
export const quoteHint =
  'for a program with unchanged arguments, write: das run --command -- PROGRAM ARGUMENT… ::: ITEM…';

const hints: Readonly<Record<string, string>> = {
  '-a --arg-file': 'give the file with --input FILE',
  '-C --colsep --csv':
    'name the columns in the first line of a table, and use them: das run --input table.csv echo {NAME}',
  '-0 --null': 'for names of files, write: find . -type f -print0 | das run --files - -- COMMAND',
  '-X -m --xargs -n --max-args -N --max-replace-args -L -l --max-lines':
    "a command gets one item; items without spaces and quotes can be grouped first: seq 9 | xargs -n 3 | das run 'echo {} | xargs COMMAND'",
  '-j --jobs -P --max-procs': 'omit it to run one item on each core, or set a limit with --concurrency N',
  '-I -i --replace --rpl': 'omit it, and write {} for the item',
  '--plus': "omit it, and let the shell edit the item: das run 'f={}; echo ${f%%.*}'",
  '--link --xapply': linkHint,
  '--quote': quoteHint,
  '--tag --tagstring': 'use --with-items, which prints each item with its output as JSON',
  '-u --ungroup --line-buffer --lb':
    'use --follow, which prints the output of an item when it and all earlier items have ended',
  '--joblog --results': 'omit it; `das failures last` lists the failed items, and `das retry last` runs them again',
  '--resume-failed --retry-failed': 'run `das retry last`',
  '--bar --eta --progress': 'omit it; a terminal always shows the progress',
  '--will-cite --no-notice --group -r --no-run-if-empty': 'omit it',
  '-S --sshlogin --slf --sshloginfile':
    'omit it; `das up --bind ADDR` and `das node invite` add machines, and --node NAME selects one',
  '--transferfile --transfer --return --trc --cleanup --basefile': 'omit it; nodes fetch and return files themselves',
  '--wd --workdir': "change the folder in the command: das run 'cd DIR && COMMAND'",
  '--delay': 'limit the starts with --rate, as in --rate 10/s',
  '--memfree': 'reserve memory for each item with --memory SIZE',
  '--dryrun': 'use --dry-run',
  '-t -v --verbose': 'omit it; --dry-run prints the commands',
  '--nice --load': 'omit it, and begin the command with nice',
  '--pipe --spreadstdin --pipepart --pipe-part --block':
    'if the command prints one line for each line, as tr does, use --line-by-line; for wc, grep or sort, make blocks: split -C 1M FILE part- && das run COMMAND ::: part-*',
};

/** @throws UsageError if a flag that `das run` does not know is an option of GNU parallel. */
export function checkHabit(flag: string): void {
  const [, hint] = Object.entries(hints).find(([names]) => names.split(' ').includes(flag)) ?? [];
  if (hint !== undefined) throw new UsageError(`${flag} is an option of GNU parallel, but not of das run`, { hint });
}
