/* The texts with which each help begins. Every line fits 80 columns. */
import { type Command, Help } from 'commander';

export const examples = `  das run gzip -k ::: *.txt                 one process for each item
  das run -S lab1 gzip -k ::: *.txt         also on lab1, which needs only SSH
  das run job.py --range 0:1000             calls map(item) of the script`;

const introduction = `Usage: das run [flags] COMMAND [::: ITEM...]
       das run SCRIPT [flags] [::: ITEM...]

${examples}
  ls *.png | das run 'convert {} {.}.jpg'   each line is an item

{} is the item, {.} without extension, {/} without folder, {/.} without both.
A shell reads the words again, unless you add -q: das run -q R -e 'f("{}")' …
`;

/** The text of `das run -h`. It fits on a screen of 24 lines. */
export const shortRunHelp = `${introduction}
  --input FILE...       items are the lines or rows of these files
  --range A:B           items are the integers from A to B-1
  --param NAME=VALUE    parameter of the script
  -o, --output FILE     write the result to a file; .csv gets a table
  --dry-run             show what would run, and run nothing
  --resume              skip the items that have succeeded before
  --timeout TIME        time limit for one item, such as 10m
  -j, --jobs N          run N items at once (default: one for each core)
  -S, --sshlogin HOSTS  also use these machines, as in -S lab1,eve@lab2
  --include PATH[:rw]   let other machines read this path, or also change it
  --sandbox             give the items only what you send
  --detach              print the ID of the job and exit
das run --help shows all our flags. Those of GNU parallel work too: --tag, -0, …
`;

/** Replaces the usage line of `--help` by the introduction. Subcommands that are added later would inherit it. */
export const addIntroduction = (command: Command): Command =>
  command.configureHelp({
    formatHelp: (one, help) => Help.prototype.formatHelp.call(help, one, help).replace(/^.*\n/, introduction),
  });
