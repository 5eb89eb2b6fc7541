import { UsageError } from '@das/kernel';
import type { RefusedGnuOption } from './gnu-option.js';

/** The way to change an item before the command gets it. */
const editHint = "let the shell edit the item: das run 'f={}; echo ${f%%.*}'";

/** Returns the text. @throws UsageError if it has a Perl expression of GNU parallel. */
export function checkPerl(text: string, hint = editHint): string {
  if (!/\{-?\d*=.*=\}/s.test(text)) return text;
  throw new UsageError('das run has no Perl expressions in {= =}', { hint });
}

const terminalHint = 'items have no terminal; run such a command in a loop of the shell';
const blocksHint = 'write the parts to files, and give these as items';

/** The GNU options that `das run` does not have. */
export const refusedTable: readonly RefusedGnuOption[] = [
  { names: '--plus', hint: editHint },
  { names: '--rpl --parens', value: 'TEXT', hint: editHint },
  { names: '--filter', value: 'PERL', hint: 'select the items first, for example with grep' },
  { names: '--shuf', hint: 'shuffle the items first: shuf FILE | das run COMMAND' },
  { names: '--csv', hint: 'name the columns in the first line, and use them: das run --input table.csv echo {NAME}' },
  { names: '--ssh', value: 'COMMAND', hint: "write the options before the host, as in -S 'ssh -i key lab1'" },
  { names: '--ssh-delay', value: 'TIME', hint: 'omit it; das logs in once for each host' },
  { names: '--hostgroups --hgrp', hint: 'start one job for each group of hosts' },
  { names: '--onall --nonall', hint: 'use ssh, pdsh or GNU parallel to run a command on each host' },
  { names: '--retry-failed', hint: 'run `das retry last`' },
  { names: '--memfree --memsuspend', value: 'SIZE', hint: 'reserve memory for each item with --memory SIZE' },
  { names: '--load', value: 'N', hint: 'omit it, and limit the running items with -j N' },
  { names: '--noswap', hint: 'reserve memory for each item with --memory SIZE' },
  {
    names: '--limit',
    value: 'COMMAND',
    isMeant: ({ text = '' }) => !/^[\w-]*(=|$)/.test(text),
    hint: 'limit the running items with -j N, or their memory with --memory SIZE',
  },
  {
    names: '--files --output-as-files',
    isMeant: ({ text, isCommand }) => text === undefined || isCommand,
    hint: 'to get the output of each item in a file, use --results DIR; here, --files PATH… names files as items',
  },
  {
    names: '-o --open-tty',
    isMeant: ({ text, isCommand }) => text === undefined || isCommand,
    hint: `${terminalHint}; for the output, write -o ./FILE`,
  },
  { names: '--tty -p --interactive --tmux --tmux-pane', hint: terminalHint },
  { names: '--color --color-failed --ctag --latest-line --ll', hint: 'omit it, or use --tag' },
  { names: '--semaphore --fg --bg --wait', hint: 'give all items to one call of das run' },
  {
    names: '--semaphore-name --id --semaphore-timeout --st',
    value: 'TEXT',
    hint: 'give all items to one call of das run',
  },
  { names: '--round-robin --round --tee --regexp', hint: blocksHint },
  { names: '--shard --bin --group-by --block-timeout --bt', value: 'TEXT', hint: blocksHint },
  {
    names: '--sql --sql-master --sql-worker --sql-and-worker',
    value: 'URL',
    hint: 'omit it; the cluster stores all jobs',
  },
  { names: '-J --profile', value: 'NAME', hint: 'write the options of the profile in the command line' },
  { names: '-s --max-chars', value: 'N', hint: 'limit the lines of a command with -n N' },
  { names: '--term-seq', value: 'TEXT', hint: 'omit it' },
  { names: '--number-of-cores --number-of-cpus --number-of-threads', hint: '`das nodes` lists the slots of each node' },
];
