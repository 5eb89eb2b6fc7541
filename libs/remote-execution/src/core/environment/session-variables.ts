import { isDasVariable } from '../variables.js';

/**
 * The variables that describe a session instead of the work. A continuation compares them only if its command names them. `*` stands for
 * any text. docs/reference/variables.md is generated from this table.
 */
export const sessionVariables: Readonly<Record<string, string>> = {
  logins: '*SESSION* USER USERNAME LOGNAME HOST HOSTNAME MAIL MOTD_SHOWN HUSHLOGIN SUDO_* KRB5CCNAME TMPDIR TMP TEMP',
  shells:
    'SHELL HISTCONTROL HISTFILE* HISTIGNORE HISTSIZE HISTTIMEFORMAT INPUTRC ZSH ZSH_* ZDOTDIR FPATH ATUIN_* FZF_*',
  prompts: 'PS0 PS1 PS2 PS3 PS4 PROMPT_COMMAND PROMPT_DIRTRIM STARSHIP_* POSH_* P9K_* _P9K_* VIRTUAL_ENV_PROMPT',
  terminals: 'TERM TERM_* TERMCAP TERMINFO* COLORTERM COLORFGBG COLUMNS LINES TTY *_TTY WINDOWID LC_TERMINAL*',
  'terminal programs':
    'ALACRITTY_* GHOSTTY_* ITERM_* KITTY_* KONSOLE_* TERMINAL_* TERMINATOR_* TILIX_* VTE_* WEZTERM_* WSL* WT_* XTERM_*',
  editors: 'EDITOR VISUAL BROWSER VSCODE_* INSIDE_EMACS NVIM JPY_*',
  'pagers and colours': '*PAGER LESS LESS_* LESSOPEN LESSCLOSE MANPATH INFOPATH LS_COLORS LSCOLORS CLICOLOR',
  'SSH and agents': 'SSH_* *_ASKPASS GPG_AGENT_INFO',
  'tmux and screen': 'TMUX TMUX_* STY WINDOW ZELLIJ* BYOBU_*',
  desktops: 'DISPLAY WAYLAND_DISPLAY WINDOWPATH *AUTHORITY XMODIFIERS XCURSOR_* XDG_* DBUS_* DESKTOP_* PULSE_SERVER',
  'desktop programs':
    'GDK_* GDM_* GIO_* GJS_* GNOME_* GTK* KDE_* PAM_KWALLET* QT_* *_IM_MODULE IM_CONFIG_* HYPRLAND_* I3SOCK SWAYSOCK',
  'systemd and cron':
    'INVOCATION_ID JOURNAL_STREAM MANAGERPID* MEMORY_PRESSURE_* NOTIFY_SOCKET SYSTEMD_* MAILTO MAILFROM',
  Slurm: 'SLURM* SRUN_* PMI_* PMIX_* CUDA_VISIBLE_DEVICES ROCR_VISIBLE_DEVICES GPU_DEVICE_ORDINAL',
  'CI and make':
    'CI CI_* GITHUB_* GITLAB_* ACTIONS_* RUNNER_* BUILDKITE* JENKINS_* MAKEFLAGS MAKELEVEL MAKE_TERM* MFLAGS',
  'setup of tools':
    'NVM_* PYENV_SHELL DIRENV_* CONDA_EXE CONDA_PYTHON_EXE CONDA_SHLVL CONDA_PROMPT_MODIFIER _CE_* DEBUGINFOD_URLS',
  modules: 'LMOD_* __LMOD_* _ModuleTable* MODULEPATH* MODULES* __MODULES_* BASH_FUNC_*module*%% BASH_FUNC_ml%%',
  'functions of profiles': 'which_declare BASH_FUNC_which%% BASH_FUNC_scl%%',
  '`das env`': 'NATS_URL',
};

/** These variables can change a result, but they differ between a terminal, SSH and cron on most machines. So they cause only a note. */
export const notedVariables = 'PATH LANG LANGUAGE LC_*';

const toPattern = (names: string): RegExp => new RegExp(`^(${names.replaceAll(' ', '|').replaceAll('*', '.*')})$`);
const sessionPattern = toPattern(Object.values(sessionVariables).join(' '));
const notedPattern = toPattern(notedVariables);

export const isSessionVariable = (name: string): boolean => sessionPattern.test(name) || isDasVariable(name);
export const isNotedVariable = (name: string): boolean => notedPattern.test(name);
