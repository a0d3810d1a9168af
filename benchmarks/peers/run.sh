#!/bin/sh
# Measures systems side by side. See README.md.
#   ./run.sh build [-pl core,limits,ideal,paxos]
#   ./run.sh limits [seconds]
#   ./run.sh [--what=load|sweep|cold|catchup|failover|recovery] [--rounds=3] [--steps=w512,w64,w1,r64] ... VARIANT...
#   ./run.sh compare [remote|embedded|ideal|options|reads|sizes|distance|failures] [--rounds=3] ...
#   ./run.sh links [--parts=share80,hung,...] [VARIANT...]
#   ./run.sh fleet [--clients=30,300,2000] [--idle=10000] [VARIANT...]
#   ./run.sh publish | soak | report
#   ./run.sh table RESULTS...
#   ./run.sh plot RESULTS... DIRECTORY
set -eu
cd "$(dirname "$0")"
. ../common.sh
describe() {
    echo "Measured at commit ${COMMIT:-$(git describe --always --dirty)} on $(date +%F). The machine had $(nproc) cores" \
        "($(sed -n 's/^model name.*: //p' /proc/cpuinfo | head -n 1)) and"
    echo "$(free -g | awk '/^Mem/ { print $2 }') GiB of memory, and ran $(uname -sr | cut -d- -f1) with" \
        "$(df --output=fstype . | tail -n 1) and JDK $(java -version 2>&1 | sed -n '1s/.*"\(.*\)".*/\1/p')."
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
    publish) # measures all figures of docs/performance.md; the machine must be otherwise idle
        out=target/publish
        rm -rf $out && mkdir -p $out
        describe > $out/run.txt
        run() { part=$1; shift; ./run.sh --results=$out/$part.txt "$@"; }
        turns='--together --rounds=9 --warmup=12 --settle=0.3 --measure=1'
        run remote $turns --steps=w512,w1 paxos:warm=50 ideal jraft:warm=50 etcd
        run embedded $turns --steps=w512,w1,r64 paxos:warm=50@embedded ideal@embedded jgroups:warm=40@embedded
        run leases $turns --steps=r64 paxos:lease=true@embedded jgroups@embedded
        # These systems still compile, poll or compact while they are idle, so they cannot run together.
        alone='--rounds=2 --warmup=35 --measure=10 --steps=w512'
        run new $alone paxos ideal aeron:sync=1 paxos@embedded ideal@embedded
        run rocksdb $alone paxos:store=rocksdb jraft:store=rocksdb
        run cold --what=cold --rounds=3 --warmup=17 --measure=1 --window=0 paxos@embedded jgroups@embedded \
            paxos:cds=true@embedded jgroups:cds=true@embedded
        run failures --what=failover --rounds=5 --window=4.5 paxos
        run failures --what=failover --rounds=5 --window=7 etcd:connect=any
        run failures --what=recovery --rounds=2 --count=500000 paxos paxos:cds=true
        run failures --what=recovery --rounds=1 --payload=16384 --count=196000 paxos:replicas=1
        run failures --what=catchup --rounds=2 --rate=10000 --warmup=5 --measure=1 paxos@embedded
        cp $out/*.txt published/
        sed -i -E 's/:warm=[0-9]+//' published/remote.txt published/embedded.txt
        exec ./run.sh report ;;
    links) shift # measures on emulated links; a run of all parts and systems publishes its results
        mkdir -p target
        cc -O2 -o target/delay-line core/src/main/c/delay-line.c
        cc -O2 -shared -fPIC -o target/hung-disk.so core/src/main/c/hung-disk.c
        systems='tcp paxos etcd jraft paxos:tls=true paxos:groups=100 paxos:sql=true paxos:ranges=true'
        publish=true
        for argument; do
            case "$argument" in --parts=*) publish=false ;; --*) ;; *) systems= publish=false ;; esac
        done
        rm -f target/links.txt
        {
            describe
            echo "TCP used the congestion control \`$(cat /proc/sys/net/ipv4/tcp_congestion_control)\`," \
                "send buffers of up to $(awk '{ print $3 / 2^20 }' /proc/sys/net/ipv4/tcp_wmem) MiB and" \
                "receive buffers of up to $(awk '{ print $3 / 2^20 }' /proc/sys/net/ipv4/tcp_rmem) MiB."
        } > target/links-run.txt
        ./run.sh --what=links --results=target/links.txt --rounds=1 "$@" $systems
        $publish || exit 0
        cp target/links.txt target/links-run.txt published/
        exec ./run.sh report ;;
    fleet) shift # measures many clients; a run of all sizes and systems publishes its results
        systems='paxos etcd'
        publish=true
        for argument; do
            case "$argument" in --rounds=*) ;; --*) publish=false ;; *) systems= publish=false ;; esac
        done
        mkdir -p target
        rm -f target/fleet.txt
        describe > target/fleet-run.txt
        ./run.sh --what=fleet --results=target/fleet.txt --rounds=1 "$@" $systems
        $publish || exit 0
        if [ ! -s target/fleet.txt ] || grep -q ' aborted=' target/fleet.txt; then
            echo "a step was aborted, so nothing is published: see target/fleet.txt" >&2
            exit 1
        fi
        cp target/fleet.txt target/fleet-run.txt published/
        exec ./run.sh report ;;
    soak) # counts the elections during 30 minutes of load; other work may run meanwhile
        rm -f target/soak.txt
        exec ./run.sh --results=target/soak.txt --rounds=1 --warmup=0 --settle=0 --measure=1800 --steps=o10000 paxos ;;
    report) set -- report published ../../docs/performance.md ;;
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
        steady='--warmup=20 --settle=1.5 --measure=5'
        case "$part" in
            remote)
                run $steady "$@" paxos ideal aeron:sync=1 zookeeper etcd jraft ratis:warm=40
                run $steady --steps=r64 "$@" paxos:lease=true
                run $steady --payload=1024 --steps=w512 "$@" paxos ideal aeron:sync=1 jraft ;;
            embedded)
                run $steady "$@" paxos@embedded ideal@embedded jgroups@embedded jraft@embedded \
                    microraft:store=sqlite@allinone
                run $steady --steps=r64 "$@" paxos:lease=true@embedded ;;
            ideal)
                turns='--together --rounds=15 --warmup=30 --settle=0.3 --measure=1'
                run $turns --steps=w512 "$@" paxos paxos:codec=own ideal
                run $turns --steps=w512,w1,r64 "$@" paxos@embedded paxos:heap=64@embedded \
                    ideal@embedded jgroups@embedded ;;
            options) run $steady "$@" paxos paxos:metrics=true paxos:tls=true ;;
            reads)
                run --warmup=8 --settle=1 --measure=4 --steps=r64 "$@" jraft paxos:lease=true paxos:read=linearizable \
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
