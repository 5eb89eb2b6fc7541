# shellcheck shell=sh
# Runs on a host, as the standard input of `sh`. So the login shell (csh, fish) needs no quoting. src/supervisor/dialogue.ts is the other side.
# It puts MARK, NODE, FOLDER, SETUP and NODE_JS_MIN before this text. MARK distinguishes the replies from the output of a profile.
# The text is one compound command. So sh has read all of it before the first reply, and the rest of the input is data.
{
  say() { printf '\n%s %s\n' "$MARK" "$*"; }
  # A host that has never run its node keeps nothing, because the person may choose another folder next.
  fail() {
    [ -z "$own" ] || [ -e "$own/plan" ] || remove
    say "error $*"
    exit 1
  }
  fail_to_write() { fail "unwritable $root: $(printf %s "$1" | tail -n 1 | sed 's/.*: //')"; }

  check_node() { node -e "process.exit(parseInt(process.versions.node) < $NODE_JS_MIN ? 1 : 0)"; }
  check_python() { python3 -I -S -c 'import ctypes, sys; sys.exit(sys.version_info < (3, 9))'; }
  # Only the node can try a mount, but a short first job ends before that. With our launcher for AppArmor, unshare shows nothing.
  seems_unable_to_mount() {
    [ -w /dev/fuse ] || return 0
    [ ! -d /usr/local/libexec/das-node ] && command -v unshare && ! unshare -m true && ! unshare -Urm true
  }

  # The ID of a process can be reused, so its folder must confirm it.
  is_running() { [ "/proc/$pid/cwd" -ef "$own/run" ]; }
  stop_node() {
    pid=$(cat "$own/run/pid" 2>/dev/null) && is_running && kill "$pid" || return 0
    for _ in $(seq 300); do is_running && sleep 0.1 || return 0; done
    kill -KILL "$pid"
  }

  is_used() { cat nodes/*/uses* 2>/dev/null | grep -qxF "$1"; }
  remove_unused_programs() {
    for program in programs/das-* programs/node-* programs/python-*; do
      [ -d "$program" ] && ! is_used "${program#*/}" && mv -T "$program" "$own/part-old" 2>/dev/null || continue
      # Another host with the same home may have chosen the program meanwhile.
      ! is_used "${program#*/}" || mv -T "$own/part-old" "$program" 2>/dev/null
      rm -rf "$own/part-old"
    done
  }

  # Only a complete folder gets its name, so an upload that was cut off is never used.
  put() {
    part=$(mktemp -d "$own/part-XXXXXX" 2>&1) || fail_to_write "$part"
    trap 'rm -rf "$part"' EXIT
    trap 'exit 1' HUP PIPE TERM
    say send
    why=$(head -c "$size" 2>&1 >"$part/archive") || fail_to_write "$why"
    [ "$(sha256sum <"$part/archive")" = "$digest  -" ] || { say error damaged; exit 1; }
    why=$({ mkdir -m 755 "$part/$name" && tar -xozf "$part/archive" -C "$part/$name"; } 2>&1) ||
      fail_to_write "$(printf %s "$why" | head -n 1)"
    rm "$part/archive"
    sync -f "$part" 2>/dev/null
    # Another host with the same home may have been faster.
    why=$(mv -T "$part/$name" "programs/$name" 2>&1) || [ -d "programs/$name" ] || fail_to_write "$why"
    rm -rf "$part"
    say stored
  }

  start() {
    if [ "$(cat "$own/plan" 2>/dev/null)" != "$plan" ]; then
      stop_node
      why=$(printf '%s\n' "$plan" 2>&1 >"$own/plan") || fail_to_write "$why"
    fi
    # A file has no limit of size, and the children of the node do not inherit it. A running node may read it meanwhile.
    export DAS_LOGIN_FILE="$root/$own/run/login"
    why=$({ umask 077 && printf %s "$das_login" >"$own/part-login" && mv -f "$own/part-login" "$DAS_LOGIN_FILE"; } 2>&1) ||
      fail_to_write "$why"
    mv -f "$own/uses-next" "$own/uses"
    remove_unused_programs
    cd "$own/run" && exec node "$root/programs/$name/libs/launcher/ssh/scripts/attach.mjs" "$MARK"
  }

  remove_root() {
    while rmdir "$root" 2>/dev/null && [ -n "$created" ] && [ "$root" != "$created" ]; do root=${root%/*}; done
  }
  remove() {
    stop_node
    rm -f "nodes/$NODE".*/uses*
    remove_unused_programs
    # A program can leave a folder that its owner may not write to.
    chmod -R u+rwX "nodes/$NODE".*
    own=
    why=$(rm -rf "nodes/$NODE".* 2>&1) || fail_to_write "$why"
    cd / && rmdir "$root/nodes" "$root/programs" 2>/dev/null && {
      created=$(cat "$root/created" 2>/dev/null)
      rm -f "$root/created"
      remove_root
    }
  }

  # Many systems give each user a group of the same name, and the umask 002.
  is_private_group() {
    case $(getent group "$1") in root:*:0: | "$user":*: | "$user":*:"$user") ;; *) return 1 ;; esac
    [ "$1" = 0 ] || ! getent passwd | cut -d: -f1,4 | grep -vxF "$user:$1" | grep -q ":$1\$"
  }
  # Succeeds if no other ordinary user can rename our entries in a folder. In a user namespace, only `/` shows the ID of root.
  is_protected() {
    read -r mode _ owner group _ <<END
$(ls -ldn "$1")
END
    [ -O "$1" ] || [ "$owner" = 0 ] || [ "$owner" = "$(stat -c %u /)" ] || return 1
    case $mode in
    d????????[tT]* | d????-??-*) ;;
    d????w??-? | d????w??-?.) is_private_group "$group" ;;
    *) return 1 ;;
    esac
  }
  # Another user could replace the programs. As with StrictModes of sshd, the folders above the home do not count.
  check_parents() {
    parent=$root user=$(id -un)
    while [ -n "$parent" ] && [ ! "$parent" -ef "$HOME" ]; do
      parent=${parent%/*}
      is_protected "$parent/" && continue
      [ -z "$created" ] || remove_root
      fail "shared ${parent:-/}"
    done
  }

  # Starts the login shell as `ssh HOST` would, and lets it run SETUP (ADR 30). Sets das_interactive to its variables, or else das_problem.
  # The shell gets no terminal. So a prompt cannot wait, and tmux cannot attach to a session of the person.
  read_login() {
    das_interactive= das_problem=ended das_seconds=${LOGIN_SECONDS:-30}
    das_folder=$(mktemp -d 2>/dev/null) || return 0
    # This script starts its arguments as an interactive shell. With -c, csh would not be one.
    cat >"$das_folder/login.sh" <<'END'
format() { printf 'eval "$DAS_SSH_SETUP" </dev/null %s "$DAS_LOGIN_FILE.errors" && /usr/bin/env -0 >"$DAS_LOGIN_FILE"\n' "$1"; }
case $1 in
*csh) { echo 'unset savehist ignoreeof' && format '>&'; } | "$@" -i ;;
*) exec "$@" -i -c "$(format '2>')" ;;
esac
END
    # A shell that reads this input has no command of its own, as after `exec zsh` in a profile. It starts its interactive form.
    cat >"$das_folder/input" <<'END'
/bin/sh -c 'exec /bin/sh "$DAS_LOGIN_FILE.sh" "$(readlink /proc/$PPID/exe)" </dev/null'
END
    # csh accepts -l only as its single argument.
    case ${SHELL-} in *csh) set -- "$SHELL" -l ;; *) set -- /bin/sh "$das_folder/login.sh" "${SHELL:-/bin/sh}" -l ;; esac
    # An interactive shell ignores SIGTERM.
    DAS_SSH_SETUP=${SETUP:-true} DAS_LOGIN_FILE=$das_folder/login setsid timeout -s KILL "$das_seconds" "$@" \
      <"$das_folder/input" >/dev/null 2>&1 &
    wait $! 2>/dev/null
    if [ $? = 137 ]; then
      das_problem="slow $das_seconds"
    elif [ -s "$das_folder/login" ]; then
      das_interactive=$(base64 <"$das_folder/login") das_problem=
    elif [ -n "$SETUP" ] && [ -e "$das_folder/login.errors" ]; then
      das_problem="setup $(tail -c 500 "$das_folder/login.errors" | tr -s '\n' ' ')"
    fi
    # The background processes of a profile end as they do when a terminal closes.
    kill -s HUP -- "-$!" 2>/dev/null
    rm -rf "$das_folder"
  }
  # A line for the login shell may fail here, and must not end this script: neither by `exit`, nor by a special built-in such as `.`.
  run_setup() {
    alias exit=return
    command eval "$SETUP" </dev/null >&2
  }

  own= system=$(uname -s)
  [ "$system" = Linux ] || fail "system $system"
  # The account has these settings for its own programs, and they can break ours. So the node gets only those that SETUP changes.
  das_settings="NODE_OPTIONS NODE_PATH NODE_DEBUG NODE_V8_COVERAGE TAR_OPTIONS GZIP GREP_OPTIONS CDPATH BASH_ENV
    $(env | sed -n 's/^\(PYTHON[A-Z0-9_]*\)=.*/\1/p')"
  for name in $das_settings; do eval "das_old_$name=\${$name-}"; done
  read_login
  # The node gets nothing from that shell, so SETUP runs here too. Only that shell knows a function such as `conda`.
  [ -z "$SETUP" ] || run_setup || [ -n "$das_interactive" ] || {
    case $das_problem in setup*) say error "$das_problem" ;; *) say error "setup-sh $das_problem" ;; esac
    exit 1
  }
  # SETUP may have made sh export every variable.
  set +a
  # Items that use the programs of this host get all its settings. extensions/workspace/workspace-executor/src/environments/login-variables.ts reads this text.
  das_login=$(env -0 | base64):$das_interactive:$das_problem
  for name in $das_settings; do eval "[ \"\${$name-}\" != \"\$das_old_$name\" ]" || unset "$name"; done
  # Node.js would reserve 10 GB of addresses for WebAssembly.
  # shellcheck disable=SC3045
  [ "$(ulimit -v)" = unlimited ] || export NODE_OPTIONS="--disable-wasm-trap-handler ${NODE_OPTIONS-}"
  own=
  umask 022
  if [ -n "$FOLDER" ]; then root=${FOLDER%/}/das-$(id -u); else root=${XDG_CACHE_HOME:-$HOME/.cache}/das/ssh; fi
  case $root in /*) ;; *) root=$HOME/${root#'~/'} ;; esac
  # The outermost new folder is noted, so that a removal leaves nothing.
  created= parent=$root
  while [ -n "$parent" ] && [ ! -e "$parent" ]; do created=$parent parent=${parent%/*}; done
  why=$(mkdir -p "$root" 2>&1) || fail_to_write "$why"
  [ -O "$root" ] && [ -n "$(find "$root" -prune -user "$(id -u)")" ] && cd -P "$root" && [ -O . ] || fail "foreign $root"
  # A link could be replaced after the check, so only the real path is used.
  root=$PWD created=${created:+$(cd -P "$created" && pwd)}
  check_parents
  # The workers of root run as other users, which must pass through these folders.
  own=nodes/$NODE.$(uname -n)
  if [ "$(id -u)" = 0 ]; then access=711; else access=700; fi
  why=$({ mkdir -p programs "$own/run" && chmod "$access" . nodes "$own" && chmod 755 programs && chmod 700 "$own/run"; } 2>&1) || fail_to_write "$why"
  [ -z "$created" ] || printf '%s\n' "$created" >created
  rm -rf "$own"/part-* "$own/uses-next"

  has=
  check_node </dev/null >/dev/null 2>&1 && has=$has,node
  check_python </dev/null >/dev/null 2>&1 && has=$has,python
  [ -z "$SLURM_JOB_ID" ] && command -v sbatch >/dev/null && has=$has,sbatch
  seems_unable_to_mount </dev/null >/dev/null 2>&1 && has=$has,nomount
  say "hello $(uname -m) -$has $(getconf GNU_LIBC_VERSION 2>/dev/null)"

  while read -r verb name size digest; do
    case $verb in
    use)
      why=$(printf '%s\n' "$name" 2>&1 >>"$own/uses-next") || fail_to_write "$why"
      PATH=$root/programs/$name/bin:$PATH
      if [ -d "programs/$name" ]; then say present; else say missing; fi
      ;;
    check)
      hash -r
      if why=$("check_$name" </dev/null 2>&1); then say works; else say "broken $(printf %s "$why" | head -n 1)"; fi
      ;;
    put) put ;;
    start) plan=$size && start ;;
    remove) remove; say removed ;;
    esac
  done
  exit
}
