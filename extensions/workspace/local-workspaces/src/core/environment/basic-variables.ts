/**
 * The variables that the workers of a client get even if its option `env` does not name them, because processes need them to start and to
 * find their software. The list has no patterns, since `NODE_*` would match `NODE_AUTH_TOKEN`. docs/reference/variables.md is generated
 * from it.
 */
export const basicVariables: Readonly<Record<string, string>> = {
  'the account': 'HOME USER LOGNAME SHELL TMPDIR XDG_CACHE_HOME XDG_CONFIG_HOME XDG_DATA_HOME XDG_STATE_HOME',
  'programs and libraries': 'PATH LD_LIBRARY_PATH LD_PRELOAD SSL_CERT_DIR SSL_CERT_FILE',
  'the time zone': 'TZ TZDIR',
  'the locale':
    'LANG LANGUAGE LOCPATH LC_ALL LC_ADDRESS LC_COLLATE LC_CTYPE LC_IDENTIFICATION LC_MEASUREMENT LC_MESSAGES LC_MONETARY LC_NAME LC_NUMERIC LC_PAPER LC_TELEPHONE LC_TIME',
  'threads and GPUs': 'OMP_NUM_THREADS OPENBLAS_NUM_THREADS MKL_NUM_THREADS UV_THREADPOOL_SIZE CUDA_VISIBLE_DEVICES',
  'Node.js':
    'NODE_ENV NODE_OPTIONS NODE_PATH NODE_EXTRA_CA_CERTS NODE_ICU_DATA NODE_NO_WARNINGS NODE_PRESERVE_SYMLINKS',
  Python:
    'VIRTUAL_ENV CONDA_PREFIX PYTHONHOME PYTHONPATH PYTHONUSERBASE PYTHONNOUSERSITE PYTHONHASHSEED PYTHONIOENCODING PYTHONUTF8 PYTHONOPTIMIZE PYTHONWARNINGS PYTHONDONTWRITEBYTECODE PYTHONPYCACHEPREFIX',
};

const basicNames = new Set(Object.values(basicVariables).flatMap((names) => names.split(' ')));

export const isBasicVariable = (name: string): boolean => basicNames.has(name);
