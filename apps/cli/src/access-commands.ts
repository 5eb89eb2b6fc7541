import type { Command } from 'commander';
import type { Bind } from './context.js';

/** Defines the commands for logins and tokens. */
export function addAccessCommands(program: Command, bound: Bind): void {
  const loadLogin = () => import('./commands/access/login.js');
  const loadTokens = () => import('./commands/access/tokens.js');
  program
    .command('login [url] [token]')
    .summary('use a cluster on other machines; `das token create` prints the complete command')
    .description(
      'Use a cluster on other machines whenever no cluster runs on this one. Without the token, read it from standard input or ask for it, which keeps it out of process lists and the history of the shell. An empty token keeps the stored one, for a cluster with a new address.',
    )
    .option(
      '--trust',
      'let the machines of the cluster run your jobs on a copy of your files, with your variables; without a URL, applies to the cluster that commands use',
    )
    .action(bound(async () => (await loadLogin()).logIn));
  program
    .command('logout')
    .description('forget the login and every --trust; the token stays valid')
    .action(bound(async () => (await loadLogin()).logOut));
  const token = program.command('token').description('manage the tokens of users');
  token
    .command('create <user>')
    .description('create a token, and print it once')
    .option('--scope <scopes>', 'what the token permits, separated by commas (default: submit,network)')
    .option('--expires <duration>', 'time after which the token is invalid, such as 12h or 30d (default: never)')
    .option('--note <text>', 'purpose of the token, for `das token list`')
    .option('--certificate', 'also write USER.crt, USER.key and ca.crt for gRPC to the current folder')
    .option('--nats-credential <file>', 'also write a credential for NATS to this file')
    .action(bound(async () => (await loadTokens()).createToken));
  token
    .command('list')
    .description('list the tokens, without their secrets')
    .action(bound(async () => (await loadTokens()).printTokens));
  token
    .command('revoke <id>')
    .description('make a token invalid, with its sessions and its certificate')
    .action(bound(async () => (await loadTokens()).revokeToken));
}
