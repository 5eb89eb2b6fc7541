import type { Command } from 'commander';
import type { Bind } from './context.js';

/** Defines the commands for logins and tokens. */
export function addAccessCommands(program: Command, bound: Bind): void {
  const loadLogin = () => import('./commands/access/login.js');
  program
    .command('login <url> [token]')
    .summary('use a cluster on other machines; `das token create` prints the complete command')
    .description(
      'Use a cluster on other machines whenever no cluster runs on this one. Without the token, read it from standard input or ask for it, which keeps it out of process lists and the history of the shell.',
    )
    .action(bound(async () => (await loadLogin()).logIn));
  program
    .command('logout')
    .description('forget the login; its token stays valid')
    .action(bound(async () => (await loadLogin()).logOut));
}
