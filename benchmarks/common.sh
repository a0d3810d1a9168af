# The functions that the run.sh scripts share. Each script includes this file from its own directory.

# build MODULES [MAVEN_ARGUMENT...]: builds the modules, such as core,paxos, and the library modules that they need.
# Each module gets its own class path in target/lib. Nothing is installed in the local Maven repository.
build() {
    modules=$(echo "$1" | sed -E 's/(^|,)(!?)([a-z]+)/\1\2:peerbench-\3/g')
    shift
    (cd ../.. && mvn -q -B -Pcomparisons -Dmaven.test.skip -pl "$modules" -am package "$@")
}

require_build() {
    [ -d target/lib ] || { echo "not built yet: ./run.sh build" >&2; exit 2; }
}

# Prints the name of the disk that holds the current directory.
disk() {
    device=$(df --output=source . | tail -1)
    lsblk -no pkname "$device" 2>/dev/null | head -1 | grep . || basename "$device"
}
