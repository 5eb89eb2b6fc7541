import { isBasicVariable } from './basic-variables.js';
import { toPattern } from './session-variables.js';

/**
 * The variables that need no decision, besides the basic ones (ADR 29). `*` stands for any text. docs/reference/variables.md is generated
 * from this table.
 */
export const harmlessVariables: Readonly<Record<string, string>> = {
  'the shell':
    '_ PWD OLDPWD SHLVL BASH_FUNC_*%% which_declare HISTCONTROL HISTFILE* HISTIGNORE HISTSIZE HISTTIMEFORMAT INPUTRC ZSH ZSH_* ZDOTDIR FPATH PS0 PS1 PS2 PS3 PS4 PROMPT_COMMAND PROMPT_DIRTRIM STARSHIP_SHELL P9K_* _P9K_*',
  'the login':
    'USERNAME HOST HOSTNAME MAIL TMP TEMP MOTD_SHOWN HUSHLOGIN SUDO_USER SUDO_UID SUDO_GID KRB5CCNAME XAUTHORITY ICEAUTHORITY GPG_AGENT_INFO *_ASKPASS',
  'the terminal':
    'TERM TERM_* TERMCAP TERMINFO* COLORTERM COLORFGBG COLUMNS LINES TTY *_TTY WINDOWID LC_TERMINAL* ALACRITTY_* GHOSTTY_* ITERM_* KITTY_* KONSOLE_* TERMINATOR_* TILIX_* VTE_* WEZTERM_* WSL* WT_* XTERM_* TMUX TMUX_* STY WINDOW ZELLIJ* BYOBU_*',
  'editors, pagers and colours':
    'EDITOR VISUAL BROWSER VSCODE_* INSIDE_EMACS NVIM JPY_PARENT_PID JPY_SESSION_NAME MPLBACKEND *PAGER LESS LESS_* LESSOPEN LESSCLOSE LS_COLORS LSCOLORS CLICOLOR CLICOLOR_FORCE COLOR FORCE_COLOR NO_COLOR',
  'the desktop':
    'XDG_* DESKTOP_SESSION DESKTOP_STARTUP_ID GDMSESSION SESSION_MANAGER WINDOWPATH XMODIFIERS XCURSOR_* PULSE_SERVER GDK_* GDM_* GIO_* GJS_* GNOME_* GTK* KDE_* QT_* *_IM_MODULE IM_CONFIG_* HYPRLAND_* I3SOCK SWAYSOCK',
  'systemd, cron and make':
    'INVOCATION_ID JOURNAL_STREAM MANAGERPID* MEMORY_PRESSURE_* NOTIFY_SOCKET SYSTEMD_* MAILTO MAILFROM CI MAKEFLAGS MAKELEVEL MAKE_TERM* MFLAGS',
  Slurm: 'SLURM* SRUN_* PMI_* PMIX_* ROCR_VISIBLE_DEVICES GPU_DEVICE_ORDINAL',
  'search paths':
    'CPATH C_INCLUDE_PATH CPLUS_INCLUDE_PATH LIBRARY_PATH PKG_CONFIG_PATH CLASSPATH JAVA_HOME PERL5LIB RUBYLIB GEM_HOME GEM_PATH R_LIBS R_LIBS_USER R_LIBS_SITE GOPATH GOROOT RUSTUP_HOME TEXINPUTS BIBINPUTS TEXMFHOME OCTAVE_PATH TESSDATA_PREFIX PHPRC MANPATH INFOPATH',
  'the setup of tools':
    'NVM_BIN NVM_CD_FLAGS NVM_DIR NVM_INC PNPM_HOME CARGO_HOME PYENV_ROOT PYENV_SHELL PYENV_VERSION VIRTUAL_ENV_PROMPT CONDA_DEFAULT_ENV CONDA_EXE CONDA_PYTHON_EXE CONDA_SHLVL CONDA_PREFIX_* CONDA_STACKED_* CONDA_PROMPT_MODIFIER _CE_* MAMBA_EXE MAMBA_ROOT_PREFIX DEBUGINFOD_URLS',
  modules: 'LMOD_* __LMOD_* _ModuleTable* LOADEDMODULES _LMFILES_ MODULEPATH* MODULESHOME MODULES_* __MODULES_*',
  'npm scripts':
    'NODE INIT_CWD npm_command npm_execpath npm_node_execpath npm_lifecycle_event npm_package_json npm_package_name npm_package_version npm_config_cache npm_config_user_agent npm_config_*prefix npm_config_*config',
  '`das env`': 'NATS_URL',
};

/** A name with one of these words needs a decision even if a pattern matches it, such as `SLURM_JWT`. */
export const secretWords = 'AUTH COOKIE CREDENTIAL JWT KEY PASSWD PASSWORD SECRET TOKEN';

const harmlessPattern = toPattern(Object.values(harmlessVariables).join(' '));
const secretPattern = toPattern(secretWords.replace(/\w+/g, '*_$& *_$&S *_$&_*'));
const urlWithLogin = /:\/\/[^/\s@]+@/;

/** Returns whether a variable may reach other machines without a decision. With `/dev/null`, it keeps a tool from reading a secret. */
export const isHarmlessVariable = (name: string, value: string): boolean =>
  value === '/dev/null' ||
  ((isBasicVariable(name) || harmlessPattern.test(name)) && !secretPattern.test(name) && !urlWithLogin.test(value));
