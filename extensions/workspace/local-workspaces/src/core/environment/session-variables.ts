import type { Variables } from '@das/contracts';
import { isDasVariable } from '../variables.js';

/**
 * The variables that describe a session instead of the work. A continuation compares them only if its command names them. `*` stands for
 * any text. docs/reference/variables.md is generated from this table.
 */
export const sessionVariables: Readonly<Record<string, string>> = {
  logins: 'LOGNAME MOTD_SHOWN HUSHLOGIN SUDO_* KRB5CCNAME TMPDIR',
  'sessions of programs': 'GDMSESSION SESSION_MANAGER *_SESSION_ID *_SESSION_TOKEN BW_SESSION OP_SESSION_*',
  shells:
    'SHELL HISTCONTROL HISTFILE* HISTIGNORE HISTSIZE HISTTIMEFORMAT INPUTRC ZSH ZSH_* ZDOTDIR FPATH ATUIN_* FZF_*',
  prompts: 'PS0 PS1 PS2 PS3 PS4 PROMPT_COMMAND PROMPT_DIRTRIM STARSHIP_* POSH_* P9K_* _P9K_* VIRTUAL_ENV_PROMPT',
  terminals: 'TERM TERM_* TERMCAP TERMINFO* COLORTERM COLORFGBG TTY *_TTY WINDOWID LC_TERMINAL*',
  'terminal programs':
    'ALACRITTY_* GHOSTTY_* ITERM_* KITTY_* KONSOLE_* TERMINAL_* TERMINATOR_* TILIX_* VTE_* WEZTERM_* WSL* WT_* XTERM_*',
  editors: 'EDITOR VISUAL BROWSER VSCODE_* INSIDE_EMACS NVIM JPY_*',
  'pagers and colours': '*PAGER LESS LESS_* LESSOPEN LESSCLOSE MANPATH INFOPATH LS_COLORS LSCOLORS CLICOLOR',
  'SSH and agents': 'SSH_* *_ASKPASS GPG_AGENT_INFO',
  'tmux and screen': 'TMUX TMUX_* STY ZELLIJ* BYOBU_*',
  desktops: 'DISPLAY WAYLAND_DISPLAY WINDOWPATH *AUTHORITY XMODIFIERS XCURSOR_* XDG_* DBUS_* DESKTOP_* PULSE_SERVER',
  'desktop programs':
    'GDK_* GDM_* GIO_* GJS_* GNOME_* GTK* KDE_* PAM_KWALLET* QT_* *_IM_MODULE IM_CONFIG_* HYPRLAND_* I3SOCK SWAYSOCK',
  'systemd and cron':
    'INVOCATION_ID JOURNAL_STREAM MANAGERPID* MEMORY_PRESSURE_* NOTIFY_SOCKET SYSTEMD_* MAILTO MAILFROM',
  Slurm: 'SLURM* SRUN_* PMI_* PMIX_* CUDA_VISIBLE_DEVICES ROCR_VISIBLE_DEVICES GPU_DEVICE_ORDINAL',
  'CI and make':
    'CI CI_* GITHUB_* GITLAB_* ACTIONS_* RUNNER_* BUILDKITE* JENKINS_* MAKEFLAGS MAKELEVEL MAKE_TERM* MFLAGS',
  'setup of tools':
    'NVM_* PYENV_SHELL DIRENV_* CONDA_EXE CONDA_PYTHON_EXE CONDA_SHLVL CONDA_PREFIX_* CONDA_STACKED_* CONDA_PROMPT_MODIFIER _CE_* DEBUGINFOD_URLS',
  modules: 'LMOD_* __LMOD_* _ModuleTable* MODULEPATH* MODULES* __MODULES_* BASH_FUNC_*module*%% BASH_FUNC_ml%%',
  'functions of profiles': 'which_declare BASH_FUNC_which%% BASH_FUNC_scl%%',
  '`das env`': 'NATS_URL',
};

/** These variables can change a result, but they differ between a terminal, SSH and cron on most machines. So they cause only a note. */
export const notedVariables = 'PATH LANG LANGUAGE LC_*';

/** What a machine says about the session of a job. */
export interface SessionFacts {
  readonly variables: Variables;
  readonly host: string;
}

interface PlainVariables {
  readonly names: readonly string[];
  /** Completes "They are ignored if they hold …". */
  readonly text: string;
  readonly isOfSession: (value: string, facts: SessionFacts) => boolean;
}

const shortenHost = (host: string): string => host.replace(/\..*/, '');
const removeSlash = (path: string | undefined): string | undefined => path?.replace(/\/$/, '');

/** Sessions set these variables, but people also use their names for data, as in `TEMP=300`. So their value decides. */
export const plainVariables: readonly PlainVariables[] = [
  {
    names: ['HOST', 'HOSTNAME'],
    text: 'the name of your machine',
    isOfSession: (value, { host }) => [host, shortenHost(host)].includes(value) || shortenHost(value) === host,
  },
  {
    names: ['TMP', 'TEMP'],
    text: '`/tmp`, `/var/tmp`, or the value of `TMPDIR`',
    isOfSession: (value, { variables }) =>
      ['/tmp', '/var/tmp', removeSlash(variables['TMPDIR'])].includes(removeSlash(value)),
  },
  {
    names: ['USER', 'USERNAME'],
    text: 'the value of `LOGNAME`, or the last name of `HOME`',
    isOfSession: (value, { variables: { LOGNAME, HOME = '' } }) => value === LOGNAME || HOME.endsWith(`/${value}`),
  },
  {
    names: ['MAIL'],
    text: 'a path in `/var/mail` or `/var/spool/mail`',
    isOfSession: (value) => /^\/var(\/spool)?\/mail\//.test(value),
  },
  {
    names: ['WINDOW'],
    text: 'a single digit, inside `screen`',
    isOfSession: (value, { variables }) => variables['STY'] !== undefined && /^\d$/.test(value),
  },
];

/** Returns the names among {@link plainVariables} that hold a value of the person. */
export const listPlainData = (facts: SessionFacts): string[] =>
  plainVariables.flatMap(({ names, isOfSession }) =>
    names.filter((name) => facts.variables[name] !== undefined && !isOfSession(facts.variables[name], facts)),
  );

/** Returns a pattern for the names of a list, in which `*` stands for any text. */
export const toPattern = (names: string): RegExp =>
  new RegExp(`^(${names.replaceAll(' ', '|').replaceAll('*', '.*')})$`);
const sessionPattern = toPattern(
  [...Object.values(sessionVariables), ...plainVariables.flatMap(({ names }) => names)].join(' '),
);
const notedPattern = toPattern(notedVariables);

/** Returns whether a session can set a variable. For some names, {@link listPlainData} says whether it has. */
export const isSessionVariable = (name: string): boolean => sessionPattern.test(name) || isDasVariable(name);
export const isNotedVariable = (name: string): boolean => notedPattern.test(name);
