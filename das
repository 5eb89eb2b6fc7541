#!/usr/bin/env sh
# The `das` command. It starts few processes, because each one delays every command.
if [ -L "$0" ]; then self=$(readlink -f -- "$0"); else self=$0; fi
case $self in /*) ;; *) self=$PWD/$self ;; esac
folder=${self%/*}

# Node.js resets ignored signals when it starts, so this shell notes them first: `nohup das run … &` must survive a hangup.
DAS_IGNORED_SIGNALS=
if [ -n "${BASH_VERSION-}" ]; then
  # bash ignores SIGQUIT for itself, so only its child has the signals of the caller.
  DAS_IGNORED_SIGNALS=$(exec 2>/dev/null; exec sed -n 's/^SigIgn:.//p' /proc/self/status)
elif [ -r "/proc/$$/status" ]; then
  while read -r name value; do
    [ "$name" = SigIgn: ] && DAS_IGNORED_SIGNALS=$value && break
  done <"/proc/$$/status"
fi
export DAS_IGNORED_SIGNALS

# Jobs get the variables of the caller, but this shell has dropped those with unusual names, such as the exported functions of bash.
# A variable can have at most 128 KiB.
DAS_CALLER_VARIABLES=$(exec 2>/dev/null; exec base64 <"/proc/$$/environ")
[ ${#DAS_CALLER_VARIABLES} -lt 130000 ] || DAS_CALLER_VARIABLES=
export DAS_CALLER_VARIABLES

# Node.js raises its limit of open files, and cannot read its I/O priority. One process prints a line for each value.
DAS_CALLER_ATTRIBUTES=$(exec 2>/dev/null; ulimit -v; ulimit -Sn; LC_ALL=C exec ionice)
export DAS_CALLER_ATTRIBUTES

# NODE_OPTIONS is meant for the caller's own code, so only jobs get it. A preload, such as that of OpenTelemetry or Yarn, would break `das`.
unset DAS_CALLER_NODE_OPTIONS
[ -z "${NODE_OPTIONS-}" ] || export DAS_CALLER_NODE_OPTIONS="$NODE_OPTIONS"
unset NODE_OPTIONS
[ -z "${DAS_NODE_OPTIONS-}" ] || export NODE_OPTIONS="$DAS_NODE_OPTIONS"

# Node.js reserves 10 GiB of addresses for each WebAssembly memory, and `fetch` needs one. The nodes inherit this option.
case $DAS_CALLER_ATTRIBUTES in
  unlimited*) ;;
  *) export NODE_OPTIONS="--disable-wasm-trap-handler ${NODE_OPTIONS-}" ;;
esac

# Succeeds if the paths that tools/prepare.mjs has listed exist, and no source has changed since its last check.
is_built() {
  read -r paths <"$folder/dist/.checked" &&
    changed=$(cd -P "$folder" && exec find $paths -name dist -prune -o -cnewer dist/.checked -print) &&
    [ -z "$changed" ]
} 2>/dev/null

program=dist/das.js
if [ -e "$folder/tools/prepare.mjs" ]; then
  is_built || node -- "$folder/tools/prepare.mjs" --build || exit
  program=tools/das.cjs
fi
# Without --, Node.js would take --env-file for its own option.
exec node -- "$folder/$program" "$@"
