#!/bin/sh
# Measures systems side by side. See README.md.
#   ./run.sh build [-pl core,ideal,paxos]
#   ./run.sh [--what=load|start|failover|recovery] [--rounds=3] [--steps=w512,w64,w1,r64] ... VARIANT...
#   ./run.sh links [--parts=share80,hung,...] [VARIANT...]
#   ./run.sh fleet [--clients=30,300,2000] [--idle=10000] [VARIANT...]
#   ./run.sh soak | report
#   ./run.sh table RESULTS...
set -eu
cd "$(dirname "$0")"
. ../common.sh
# or_default VARIANTS ARGUMENT...: prints the variants unless the arguments name some.
or_default() {
    variants=$1
    shift
    for argument; do
        case "$argument" in --*) ;; *) return 0 ;; esac
    done
    echo "$variants"
}
case "${1:-}" in
    build) shift
        modules=$(dirname */pom.xml | paste -sd,)
        for argument; do # Takes the list after -pl out of the arguments.
            shift
            case "${previous:-}:$argument" in -pl:*) modules=$argument ;; *:-pl) ;; *) set -- "$@" "$argument" ;; esac
            previous=$argument
        done
        build "$modules" "$@"
        exit ;;
    links) shift # measures on emulated links
        mkdir -p target
        cc -O2 -o target/delay-line core/src/main/c/delay-line.c
        cc -O2 -shared -fPIC -o target/hung-disk.so core/src/main/c/hung-disk.c
        rm -f target/links.txt
        exec ./run.sh --what=links --results=target/links.txt --rounds=1 "$@" $(or_default 'tcp paxos etcd jraft' "$@") ;;
    fleet) shift # measures many clients
        rm -f target/fleet.txt
        exec ./run.sh --what=fleet --results=target/fleet.txt --rounds=1 "$@" $(or_default 'paxos etcd' "$@") ;;
    soak) # counts the elections during 30 minutes of load; other work may run meanwhile
        rm -f target/soak.txt
        exec ./run.sh --results=target/soak.txt --rounds=1 --warmup=1 --warmlimit=0 --settle=0 --measure=1800 --steps=o10000 paxos:inflight=16384 ;;
    report) set -- report ../.. ;;
esac
# Some systems listen on all addresses, so run them in a network namespace that has only a loopback interface.
if [ "${1:-}" != table ] && [ "${1:-}" != report ] && [ "${NETNS:-1}" = 1 ] && unshare -n true 2>/dev/null; then
    export NETNS=0
    exec unshare -n sh -c 'ip link set lo up && exec "$0" "$@"' ./run.sh "$@"
fi
# NICE=-10 gives the measured processes priority over other work on a shared machine. Child processes inherit it.
exec ${NICE:+nice -n "$NICE"} java -Xmx256m -XX:+UseSerialGC -Dbase="$PWD" -Ddisk="$(disk)" -Detcd="${ETCD:-etcd}" \
    ${EXTRA:+"-Dextra=$EXTRA"} \
    ${WORKER_JVM:+"-Dworker.jvm=$WORKER_JVM"} \
    -cp 'core/target/classes:core/target/lib/*' peerbench.Runner "$@"
