#!/bin/sh
# Builds the current commit, measures all published figures, and writes them into the documentation.
# See "Publishing figures" in README.md.
#   ./publish.sh [PART...]
set -eu
cd "$(dirname "$0")"
parts='remote embedded start minute failures groups sql ranges links fleet idle'
earlier=testing/compatibility/src/test/earlier
release=$(tail -n 1 ../$earlier/releases.txt)
previous=../../$earlier/$release

refuse() {
    echo "publish.sh: $*" >&2
    exit 2
}

# Prints the commit, the date, the machine and the JDK of this run.
circumstances() {
    echo "commit $(git rev-parse --short HEAD) on $(date +%F). The machine had $(nproc) cores" \
        "($(sed -n 's/^model name.*: //p' /proc/cpuinfo | head -n 1)) and" \
        "$(free -g | awk '/^Mem/ { print $2 }') GiB of memory, and ran $(uname -sr | cut -d- -f1) with" \
        "$(df --output=fstype . | tail -n 1) and JDK $(java --version | awk 'NR == 1 { print $2 }')."
}

congestion() {
    echo "TCP used the congestion control \`$(cat /proc/sys/net/ipv4/tcp_congestion_control)\`," \
        "send buffers of up to $(awk '{ print $3 / 2^20 }' /proc/sys/net/ipv4/tcp_wmem) MiB and" \
        "receive buffers of up to $(awk '{ print $3 / 2^20 }' /proc/sys/net/ipv4/tcp_rmem) MiB."
}

wrap() {
    fold -s -w 120 | sed 's/ $//'
}

# record_repetition PART: replaces the part's paragraph in run.txt, whose first paragraph describes the complete run.
record_repetition() {
    opening="The [part](../benchmarks/README.md#publishing-figures) \`$1\`"
    {
        awk -v RS= -v ORS='\n\n' -v opening="$opening" 'index($0, opening) != 1' published/run.txt
        echo "$opening was instead measured at $(circumstances)$([ "$1" != links ] || echo " $(congestion)")" | wrap
    } > target/run.txt
    mv target/run.txt published/run.txt
}

for part; do
    case " $parts " in *" $part "*) ;; *) refuse "there is no part $part: use $parts" ;; esac
done
[ "$(id -u)" = 0 ] || refuse "the network namespaces need the root user"
command -v etcd > /dev/null || refuse "etcd is not on the PATH"
case $(etcd --version) in *'etcd Version: 3.'[0-4].*) refuse "the etcd on the PATH is older than 3.5" ;; esac
[ -z "$(git status --porcelain -- .. ':!../*.md' ':!published')" ] ||
    refuse "the figures must name a commit, so commit your changes first"

../bin/earlier-version "$release"
(cd .. && mvn -q -B -ntp -Pcomparisons -Dmaven.test.skip -Dmaven.javadoc.skip -am package \
    -pl "$(printf ':peerbench-%s,' paxos ideal aeron etcd jgroups jraft microraft ratis zookeeper groups sql ranges)benchmarks")

repeats=true
if [ $# -eq 0 ]; then
    repeats=false
    set -- $parts
    mkdir -p published
    rm -f published/*.txt
    echo "Measured at $(circumstances) $(congestion)" | wrap > published/run.txt
fi

# run DIRECTORY ARGUMENT...: appends the results of one benchmark to those of the current part.
run() {
    directory=$1
    shift
    "$directory/run.sh" "$@" "--results=$results"
}

rounds='--together --warmup=2 --rounds=5 --settle=0.2 --measure=1 --slices=100'
starters='paxos@embedded paxos:aot=true@embedded jgroups@embedded jraft@embedded ratis@embedded etcd'

remote() {
    run peers $rounds --steps=w512,w512c16,w1 --idle=15 paxos paxos:control=true "paxos:jars=$previous" ideal \
        jraft ratis etcd || return
    # Aeron polls while it is idle, which would disturb the others.
    run peers $rounds --steps=w512,w512c16,w1 aeron:sync=1
}

embedded() {
    run peers $rounds --steps=w512,w1 paxos:steps=w512+r64+w1@embedded ideal@embedded \
        ideal:log=inline,steps=w1@embedded ideal:log=none,steps=r64@embedded jgroups:steps=w512+r64+w1@embedded \
        microraft:store=sqlite@allinone paxos:lease=true,steps=r64@embedded paxos:inline=60,steps=w512@embedded \
        paxos:tier=1@embedded jraft@embedded ratis:election=5000@embedded
}

start() {
    run peers --what=start --rounds=6 --measure=0 $starters paxos:cds=true@embedded
}

minute() {
    run peers --what=start --rounds=3 --measure=60 $starters paxos:tier=1@embedded
}

failures() {
    run peers --what=failover --rounds=3 --window=4.5 paxos &&
        run peers --what=failover --rounds=3 --window=7 jgroups@embedded jraft ratis etcd:connect=any \
            zookeeper:connect=any &&
        run peers --what=recovery --rounds=1 --count=500000 paxos
}

groups() {
    run groups run --rounds=1 --warmup=3 --measure=4 --patience=90 --steps=rest,all,kill \
        host:groups=1000 host:groups=100 jraft:groups=100,election=5000
}

# transfers DIRECTORY SYSTEM...: the JIT compilers get priority, which shortens the warm-up. They rest in a warm slice.
transfers() (
    export JAVA_TOOL_OPTIONS='-XX:ThreadPriorityPolicy=1 -XX:CompilerThreadPriority=-15'
    run "$@" --together --warmup=2 --rounds=100 --settle=0.15 --measure=0.08 --clients=64,1
)

sql() {
    transfers sql paxos-sql paxos-jdbc postgresql
}

ranges() {
    transfers ranges paxos-ranges paxos-ranges:add=true etcd
}

links() {
    run peers links --warmup=3 --measure=6 --parts=share300,share80,latency80,catchup,overload10,hung,far tcp paxos etcd
}

fleet() {
    run peers fleet --clients=2000 --idle=0 --rounds=3 && run peers fleet --clients=0 && ! grep ' aborted=' "$results"
}

idle() {
    unshare -n sh -c 'ip link set lo up && java -cp target/benchmarks.jar dev.multipaxos.benchmarks.IdleCosts \
        target/idle 3 20' > "$results"
}

mkdir -p target
failed=
for part; do
    results=$PWD/target/publish-$part.txt began=$(date +%s)
    rm -f "$results"
    if "$part"; then
        sed -E -e 's/jars=[^ @]*/jars=previous/' -e 's/[:,]steps=[^ @]*//' "$results" > "published/$part.txt"
        if $repeats; then record_repetition "$part"; fi
    else
        failed="$failed $part"
    fi
    echo "== $part took $(($(date +%s) - began)) s"
done
[ -z "$failed" ] || refuse "the documentation is unchanged, because some parts failed. Repeat them: publish.sh$failed"
peers/run.sh report
