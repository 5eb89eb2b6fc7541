import { type Command, CommanderError, Option } from 'commander';

/** The text of `das run -h`. It fits on a screen of 24 lines and 80 columns. */
const text = `Usage: das run [flags] COMMAND [::: ITEM...]
       das run SCRIPT [flags] [::: ITEM...]

  das run gzip -k ::: *.txt                 one process for each item
  ls *.png | das run 'convert {} {.}.jpg'   each line is an item
  das run job.py --range 0:1000             calls map(item) of the script

{} is the item, {.} without extension, {/} without folder, {#} its number.

  --input FILE...       items are the lines or rows of these files
  --range A:B           items are the integers from A to B-1
  --param NAME=VALUE    parameter of the script
  -o, --output FILE     write the result to a file; .csv gets a table
  --dry-run             show what would run, and run nothing
  --resume              skip the items that have succeeded before
  --timeout TIME        time limit for one item, such as 10m
  -j, --jobs N          run N items at once (default: one for each core)
  -S, --sshlogin HOSTS  also use these machines; they need only SSH
  --include PATH[:rw]   let other machines read this path, or also change it
  --sandbox             give the items only what you send
  --detach              print the ID of the job and exit

das run --help shows all our flags. Those of GNU parallel work too: --tag, -0, …
`;

/** Lets `das run -h` print the short text. `--help` still prints everything. */
export const addShortHelp = (command: Command): Command =>
  command
    .helpOption('--help', 'show this help; -h shows the common flags')
    .addOption(new Option('-h').hideHelp())
    .on('option:h', () => {
      command.configureOutput().writeOut?.(text);
      throw new CommanderError(0, 'commander.helpDisplayed', '(outputHelp)');
    });
