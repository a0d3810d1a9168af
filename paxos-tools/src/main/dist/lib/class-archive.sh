#!/bin/sh
# Manages the class archives that shorten the start of a JVM. See "JVM warm-up" in docs/performance.md.
#   class-archive.sh locate JAVA JAR COMMAND_CLASS
#     Prints the path of this user's archive, or nothing if there is no safe place for it. If the archive does not exist
#     yet, a background process creates it.
#   class-archive.sh create JAVA JAR COMMAND_CLASS ARCHIVE
#     Creates an archive. JAR and ARCHIVE are absolute paths.
set -eu
action=$1 java=$2 jar=$3 command_class=$4
native=--enable-native-access=ALL-UNNAMED # A JVM that uses the archive must have this option too.

create() {
  archive=$1
  work=$(mktemp -d "$archive.XXXXXX")
  trap 'rm -rf "$work"' EXIT
  trap 'exit 1' HUP INT TERM
  cd "$work"
  unset JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS # They may name agents, ports or log files.
  unset PAXOS_CONFIG # Its settings are those of another cluster.
  "$java" -Xmx256m $native -XX:TieredStopAtLevel=1 -XX:DumpLoadedClassList=classes -cp "$jar" \
    dev.multipaxos.tools.ArchiveTraining data "$command_class"
  "$java" -Xmx256m $native -Xshare:dump -XX:SharedClassListFile=classes -XX:SharedArchiveFile=archive -cp "$jar" \
    > dump.log
  sync archive 2> /dev/null || true
  mv -f archive "$archive" # No JVM ever sees a partial file.
}

# An archive contains code, so no other user may be able to change the directory or replace one of its ancestors.
is_private() {
  path=$1
  [ -O "$path" ] && [ -z "$(find "$path" -prune \( -perm -020 -o -perm -002 \))" ] || return 1
  set --
  while [ -n "$path" ]; do
    path=${path%/*}
    set -- "$@" "${path:-/}"
  done
  unsafe=$(find "$@" -prune \( ! -user 0 ! -user "$(id -u)" -o \( -perm -020 -o -perm -002 \) ! -perm -1000 \)) &&
    [ -z "$unsafe" ]
}

# Runs a command that outlives the caller at the lowest priority, without any of the caller's files and pipes.
detach() {
  cd /
  if command -v bash > /dev/null; then # Unlike sh, bash can close descriptors above 9.
    set -- bash -c 'for fd in /dev/fd/*; do fd=${fd##*/}; [ "$fd" -le 2 ] || eval "exec $fd>&-"; done; exec "$@"' - "$@"
  fi
  nohup nice -n 19 "$@" < /dev/null > /dev/null 2>&1 3>&- 4>&- 5>&- 6>&- 7>&- 8>&- 9>&- &
}

locate() {
  umask 077
  cache=${XDG_CACHE_HOME:-$HOME/.cache}
  java=$(command -v "$java")
  case $cache in /*) ;; *) return ;; esac
  case $java in /*) ;; *) java=$PWD/$java ;; esac
  if [ ! -d "$cache/multipaxos" ]; then
    # With sudo, HOME can belong to another user.
    [ -O "$cache" ] || { [ ! -e "$cache" ] && [ -O "${cache%/*}" ]; } || return
    mkdir -p "$cache/multipaxos"
  fi
  cd -P "$cache/multipaxos"
  case $PWD in *:*) return ;; esac # The JVM would read the path as a list.
  is_private "$PWD" || return

  # The first number identifies the installation, and the second one the versions of its jar and its JDK.
  installation=$(printf '%s\n' "$java" "$jar" | cksum)
  version=$(LC_ALL=C TZ=UTC ls -lLin "$java" "$jar" | cksum)
  prefix=$PWD/${jar##*/}-${installation%% *}
  archive=$prefix-${version%% *}.jsa
  printf '%s\n' "$archive"
  [ ! -f "$archive" ] || return 0

  # The marker admits one of several concurrent launchers. After a failure, it delays the next attempt by an hour.
  marker=$archive.attempt
  [ ! -e "$marker" ] || find "$marker" -mmin +60 -exec rm -f {} +
  (set -C && : > "$marker") || return 0
  for old in "$prefix"-*; do
    [ "$old" = "$marker" ] || rm -rf "$old"
  done
  detach sh -c 'sh "$@" && rm -f "$0"' "$marker" "$script" create "$java" "$jar" "$command_class" "$archive"
}

case $0 in /*) script=$0 ;; *) script=$PWD/$0 ;; esac
case $action in
  create) create "$5" ;;
  locate) locate 2> /dev/null ;;
esac
