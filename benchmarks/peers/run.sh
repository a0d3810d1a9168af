#!/bin/sh
# Measures systems side by side. See README.md.
#   ./run.sh build [-pl core,limits,ideal,paxos]
#   ./run.sh limits [seconds]
#   ./run.sh [--what=load|sweep|cold|catchup|failover|recovery] [--rounds=3] [--steps=w512,w64,w1,r64] ... VARIANT...
#   ./run.sh compare [remote|embedded|ideal|options|reads|sizes|distance|failures] [--rounds=3] ...
#   ./run.sh links [--parts=share80,hung,...] [VARIANT...]
#   ./run.sh fleet [--clients=30,300,2000] [--idle=10000] [VARIANT...]
#   ./run.sh soak | report
#   ./run.sh table RESULTS...
#   ./run.sh plot RESULTS... DIRECTORY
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
    limits) shift; exec ${NICE:+nice -n "$NICE"} java -cp 'limits/target/classes:limits/target/lib/*' peerbench.limits.Limits target/limits "$@" ;;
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
        exec ./run.sh --results=target/soak.txt --rounds=1 --warmup=1 --warmlimit=0 --settle=0 --measure=1800 --steps=o10000 paxos ;;
    report) set -- report ../.. ;;
    compare) shift # longer comparisons with more systems and settings; the machine must be otherwise idle
        part=${1:-}
        case "$part" in
            remote | embedded | ideal | options | reads | sizes | distance | failures) shift ;;
            '' | --*)
                files=
                for part in remote embedded ideal options reads sizes distance failures; do
                    ./run.sh compare $part "$@"
                    files="$files target/compare-$part.txt"
                done
                ./run.sh table $files
                exec ./run.sh plot $files target/compare-plots ;;
            *) echo "compare has no part $part: remote, embedded, ideal, options, reads, sizes, distance or failures" >&2; exit 2 ;;
        esac
        results=target/compare-$part.txt
        rm -rf "$results" "target/compare-$part-histograms"
        run() { ./run.sh --results="$results" "$@"; }
        steady='--warmup=5 --settle=1.5 --measure=5'
        case "$part" in
            remote)
                run $steady "$@" paxos ideal aeron:sync=1 zookeeper etcd jraft ratis
                run $steady --steps=r64 "$@" paxos:lease=true
                run $steady --payload=1024 --steps=w512 "$@" paxos ideal aeron:sync=1 jraft ;;
            embedded)
                run $steady "$@" paxos@embedded ideal@embedded jgroups@embedded jraft@embedded \
                    microraft:store=sqlite@allinone
                run $steady --steps=r64 "$@" paxos:lease=true@embedded ;;
            ideal)
                turns='--together --rounds=15 --warmup=5 --settle=0.3 --measure=1'
                run $turns --steps=w512 "$@" paxos paxos:codec=own ideal
                run $turns --steps=w512,w1,r64 "$@" paxos@embedded paxos:heap=64@embedded \
                    ideal@embedded jgroups@embedded ;;
            options) run $steady "$@" paxos paxos:metrics=true paxos:tls=true ;;
            reads)
                run --warmup=5 --settle=1 --measure=4 --steps=r64 "$@" jraft paxos:lease=true paxos:read=linearizable \
                    paxos:read=quorum paxos:read=age paxos:read=bookmark paxos:read=local \
                    paxos:read=linearizable,replicas=5 paxos:read=quorum,replicas=5 paxos:read=bookmark,replicas=5 ;;
            sizes) run --what=sweep --measure=2 "$@" paxos:warm=22@embedded ideal@embedded jgroups@embedded ;;
            distance)
                for rtt in 1 20; do
                    run $steady --steps=w512,w1,r64 "$@" \
                        paxos:rtt=$rtt@embedded ideal:rtt=$rtt@embedded jgroups:rtt=$rtt@embedded
                done ;;
            failures)
                run --what=failover --window=10 "$@" paxos paxos:lan=true zookeeper:connect=any etcd:connect=any ratis
                run --what=recovery "$@" paxos
                run --what=catchup --warmup=8 --measure=5 "$@" paxos@embedded jraft
                run --what=cold --warmup=30 --measure=5 --window=10 "$@" paxos@embedded paxos:inline=60@embedded \
                    ideal@embedded jgroups@embedded
                [ -z "${JAVA_25:-}" ] || WORKER_JAVA=$JAVA_25 \
                    run --what=cold --warmup=30 --measure=5 --window=10 "$@" paxos:aot=true@embedded ;;
        esac
        exit ;;
esac
# Some systems listen on all addresses, so run them in a network namespace that has only a loopback interface.
if [ "${1:-}" != table ] && [ "${1:-}" != plot ] && [ "${1:-}" != report ] && [ "${NETNS:-1}" = 1 ] && unshare -n true 2>/dev/null; then
    export NETNS=0
    exec unshare -n sh -c 'ip link set lo up && exec "$0" "$@"' ./run.sh "$@"
fi
# NICE=-10 gives the measured processes priority over other work on a shared machine. Child processes inherit it.
exec ${NICE:+nice -n "$NICE"} java -Xmx256m -XX:+UseSerialGC -Dbase="$PWD" -Ddisk="$(disk)" -Detcd="${ETCD:-etcd}" \
    ${EXTRA:+"-Dextra=$EXTRA"} \
    ${WORKER_JAVA:+-Dworker.java="$WORKER_JAVA"} ${WORKER_JVM:+"-Dworker.jvm=$WORKER_JVM"} \
    -cp 'core/target/classes:core/target/lib/*' peerbench.Runner "$@"
