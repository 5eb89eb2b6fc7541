/*
 * The two lists for the option `env` of a client. `*` stands for any text. They contain what fifty popular packages read when they load,
 * except the names that configure such a package. docs/reference/variables.md and the lists of the Python client are generated from them.
 */
import { isLocalVariable } from '../variables.js';
import { isBasicVariable } from './basic-variables.js';
import { harmlessVariables } from './harmless-variables.js';
import { toPattern } from './session-variables.js';

const sharedGroups = ['the shell', 'the terminal', 'the desktop', 'Slurm', 'the setup of tools', 'modules'];

/** The variables that describe where a program runs. A worker has a machine of its own, so these values would be wrong for it. */
export const machineVariables: Readonly<Record<string, string>> = {
  ...Object.fromEntries(sharedGroups.map((group) => [group, harmlessVariables[group]!])),
  'the machine':
    'HOSTNAME TMP TEMP MOTD_SHOWN SUDO_USER SUDO_UID SUDO_GID SUDO_COMMAND XAUTHORITY *_ASKPASS MALLOC_* LIBC ARM_VERSION NODE_VERSION YARN_VERSION',
  'macOS and Windows':
    '__CF* XPC_* HOMEBREW_* APPDATA LOCALAPPDATA COMPUTERNAME ComSpec HOMEDRIVE HOMEPATH OS Path PATHEXT PROCESSOR_* SystemRoot USERPROFILE windir',
  'editors, pagers and colours':
    'EDITOR VISUAL VSCODE_* ELECTRON_RUN_AS_NODE *PAGER LESS LESS_* LESSOPEN LESSCLOSE LS_COLORS LSCOLORS CLICOLOR* FORCE_COLOR NO_COLOR NODE_DISABLE_COLORS',
  'coding agents':
    'ANTIGRAVITY_CLI_ALIAS CLAUDECODE CLAUDE_CODE_* CLINE_ACTIVE CODEX_CI CODEX_SANDBOX* CODEX_THREAD_ID CURSOR_AGENT GEMINI_CLI HERMES_AGENT OPENCLAW_SHELL OPENCODE',
  'process managers':
    'INVOCATION_ID JOURNAL_STREAM MANAGERPID* MEMORY_PRESSURE_* NOTIFY_SOCKET SYSTEMD_* SUPERVISOR_ENABLED SUPERVISOR_*_NAME PM2_* pm_* axm_* unique_id NODE_APP_INSTANCE NODE_UNIQUE_ID NEXT_RUNTIME DYNO',
  'the pod': 'KUBERNETES_SERVICE_* KUBERNETES_PORT* *_PORT_*_TCP* *_PORT_*_UDP* POD_IP POD_NAME POD_UID NODE_IP',
  'npm scripts':
    'NODE COLOR INIT_CWD npm_command npm_execpath npm_node_execpath npm_lifecycle_* npm_package_json npm_config_*',
  'Python and its packages':
    'PYTHONUNBUFFERED PYTHON_COLORS PYTHONSTARTUP PYTHONTZPATH PYTHON_VERSION PYTHON_SHA256 _PYTHON_* __PYVENV_LAUNCHER__ SETUPTOOLS_USE_DISTUTILS KMP_* MPLBACKEND MPLCONFIGDIR JPY_* PYDEVD_* PYCHARM_HOSTED REQUESTS_CA_BUNDLE CURL_CA_BUNDLE',
  'test runners and CI':
    'PYTEST_* JEST_* TS_JEST VITEST VITEST_* NODE_TEST_CONTEXT NODE_V8_COVERAGE CI CI_NAME BUILDKITE CIRCLECI GITHUB_ACTIONS GITLAB_CI TEAMCITY_VERSION TF_BUILD TRAVIS',
};

/** With these variables, a package only reports more or less about itself. */
export const debuggingVariables =
  'DEBUG DEBUG_COLORS DEBUG_DEPTH DEBUG_FD DEBUG_HIDE_DATE DEBUG_SHOW_HIDDEN NODE_DEBUG NEST_DEBUG DOTENV_DEBUG DOTENV_CONFIG_DEBUG TINYGLOBBY_DEBUG DIAGNOSTICS NO_DEPRECATION TRACE_DEPRECATION OTEL_* AWS_SDK_JS_*_WARNING_DISABLED DOTENV_QUIET DOTENV_CONFIG_QUIET GOOGLE_SDK_NODE_LOGGING GRPC_TRACE GRPC_VERBOSITY KAFKAJS_LOG_LEVEL OPENAI_LOG PRISMA_SHOW_ALL_TRACES npm_package_name npm_package_version PYTHONASYNCIODEBUG PYTHONBREAKPOINT PYTHONDEVMODE PYTHONFAULTHANDLER';

/** Matches a value such as `production`, `verify-full`, `eu-west-1` or `120000`. */
export const wordPattern = /^([A-Z]?[a-z]{1,12}(-[a-z]{1,9})?(-\d)?|\d{1,3}0{3,})$/;
/** A password can be a word too. */
export const secretNamePattern =
  /AUTH|CODE|COOKIE|CRED|HASH|JWT|KEY|PASS|PEPPER|PHRASE|PIN|PRIVATE|PS?W|SALT|SEC|SEED|SIGN|TOKEN/i;

const machinePattern = toPattern(Object.values(machineVariables).join(' '));
const debuggingPattern = toPattern(debuggingVariables);

/** Returns whether a variable belongs to the machine, the login or `das`, and not to the application. */
export const isMachineVariable = (name: string): boolean =>
  isBasicVariable(name) || isLocalVariable(name) || machinePattern.test(name);

/** Returns whether a variable that `env: 'all'` sends may stay readable in logs. */
export const isPlainWord = (name: string, value: string): boolean =>
  wordPattern.test(value) && !secretNamePattern.test(name);

export const isDebuggingVariable = (name: string): boolean => debuggingPattern.test(name);
