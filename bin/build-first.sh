# Sourced by the scripts in this directory. Locates Java and the project, and builds the program that a script runs.
program="$(basename "${BASH_SOURCE[1]}")"
home="$(cd -P "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)"
java="${JAVA_HOME:+$JAVA_HOME/bin/}java"
write_classpath=org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath

if ! command -v "$java" > /dev/null; then
  echo "$program: java was not found: install JDK 25 or later, or set JAVA_HOME" >&2
  exit 2
elif [[ $("$java" -fullversion 2>&1) =~ \"([0-9]+) ]] && [ "${BASH_REMATCH[1]}" -lt 25 ]; then # This starts no JVM.
  echo "$program: $java is older than Java 25: install JDK 25 or later, or set JAVA_HOME" >&2
  exit 2
fi

# build_first BUILT UNUSED MODULE ARGUMENTS...: runs Maven for MODULE if the file BUILT is missing, or older than any
# POM or source. Paths that match UNUSED are ignored. Maven knows which modules MODULE needs, and skips unchanged code.
# If PAXOS_BUILT is set, an existing file is always used.
build_first() {
  local built="$1" unused="$2" module="$3"
  shift 3
  [ -z "${PAXOS_BUILT:-}" ] || [ ! -f "$built" ] || return 0
  if [ -f "$built" ] && [ -z "$(cd "$home" && find pom.xml paxos-* extensions examples testing \
    \( -name target -o -path "$unused" \) -prune -o \
    -type f \( -name pom.xml -o -path '*/src/*' \) -newer "$built" -print | head -n 1)" ]; then
    return
  fi
  if ! command -v mvn > /dev/null; then
    echo "$program: the program must be built first, but mvn was not found: install Maven 3.10 or later" >&2
    exit 2
  fi
  echo "$program: building the program (about a minute, and longer if Maven must download dependencies)" >&2
  rm -f "$built" # It is written last, so it marks a complete build.
  (cd "$home" && mvn -B -ntp -q -Dstyle.color=never -pl "$module" -am -DskipTests "$@") >&2
  touch "$built"
}

# build_jar MODULE NAME: builds the module's self-contained jar, and sets $jar.
build_jar() {
  jar="$home/$1/target/$2"
  build_first "$jar" '*/src/test' "$1" package -Dmaven.test.skip=true
}

# With less inlining, the JIT compiler finishes much sooner, and the compiled code is somewhat slower.
short_run=-XX:FreqInlineSize=60

# exec_with_archive COMMAND_CLASS ARGUMENTS...: runs Java with the class archive of $jar, or without it while the
# archive is being created. The examples read kv.archive, and pass the archive on to their child processes.
exec_with_archive() {
  local archive
  archive="$(sh "$home/paxos-tools/src/main/dist/lib/class-archive.sh" locate "$java" "$jar" "$1")" || archive=
  shift
  if [ -f "$archive" ]; then # The JVM ignores an archive that is corrupt or outdated, and must not report that.
    set -- "-XX:SharedArchiveFile=$archive" -XX:+VerifySharedSpaces '-Xlog:cds*=off' "$@"
  fi
  exec "$java" --enable-native-access=ALL-UNNAMED "-Dkv.archive=$archive" "$@"
}

# build_classes MODULE: compiles the module, and sets $classpath.
build_classes() {
  local target="$home/$1/target"
  build_first "$target/run.classpath" '*/src/test' "$1" compile "$write_classpath" \
    -Dmdep.outputFile=target/run.classpath
  classpath="$target/classes:$(cat "$target/run.classpath")"
}

# build_test_classes MODULE: compiles the module and its tests, and sets $classpath.
build_test_classes() {
  local target="$home/$1/target"
  [ -d "$target/test-classes" ] || rm -f "$target/test.classpath"
  build_first "$target/test.classpath" '*/src/test/resources' "$1" test-compile "$write_classpath" \
    -Dmdep.outputFile=target/test.classpath
  classpath="$target/test-classes:$target/classes:$(cat "$target/test.classpath")"
}
