# Sourced by the scripts in this directory. Locates Java and the project, and builds the program that a script runs.
program="$(basename "${BASH_SOURCE[1]}")"
home="$(cd -P "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)"
java="${JAVA_HOME:+$JAVA_HOME/bin/}java"

if ! command -v "$java" > /dev/null; then
  echo "$program: java was not found: install JDK 17 or later, or set JAVA_HOME" >&2
  exit 2
fi

# build_first BUILT UNUSED MODULES ARGUMENTS...: runs Maven if the file BUILT is missing or older than a source of
# MODULES. Paths that match UNUSED are ignored.
build_first() {
  local built="$1" unused="$2" modules="$3"
  shift 3
  # shellcheck disable=SC2086 # $modules is a list of words
  if [ -f "$built" ] && [ -z "$(cd "$home" && find pom.xml $modules \
    \( -name target -o -path "$unused" \) -prune -o -type f -newer "$built" -print | head -n 1)" ]; then
    return
  fi
  if ! command -v mvn > /dev/null; then
    echo "$program: the program must be built first, but mvn was not found: install Maven 3.8.7 or later" >&2
    exit 2
  fi
  echo "$program: building the program (about a minute, and longer if Maven must download dependencies)" >&2
  rm -f "$built" # It is written last, so it marks a complete build.
  (cd "$home" && mvn -B -ntp -q -am -DskipTests "$@") >&2
  touch "$built"
}
