#!/bin/sh
# Builds the current commit, measures all published figures, and writes them into the documentation.
# See "Publishing figures" in README.md.
#   ./publish.sh [PART...]
set -eu
cd "$(dirname "$0")"
commit=
parts='features returning embedded start failures remote minute groups sql ranges links fleet idle large'

refuse() {
    echo "publish.sh: $*" >&2
    exit 2
}

for part; do
    case " $parts " in *" $part "*) ;; *) refuse "there is no part $part: use $parts" ;; esac
done
[ "$(id -u)" = 0 ] || refuse "the network namespaces need the root user"
command -v etcd > /dev/null || refuse "etcd is not on the PATH"
case $(etcd --version) in *'etcd Version: 3.'[0-4].*) refuse "the etcd on the PATH is older than 3.5" ;; esac
[ -z "$(git status --porcelain -- .. ':!../*.md' ':!published')" ] ||
    refuse "the figures must name a commit, so commit your changes first"
if [ $# -gt 0 ]; then
    commit=$(sed -n 's/^Measured at commit \([0-9a-f]*\).*/\1/p' published/run.txt)
    git diff --quiet "$commit" HEAD -- '../paxos-*/src/main/*' '../extensions/*/src/main/*' ../pom.xml ||
        refuse "the library has changed since $commit, so all parts must be measured again"
fi

(cd .. && mvn -q -B -ntp -Pcomparisons -Dmaven.test.skip -Dmaven.javadoc.skip -am package \
    -pl "$(printf ':peerbench-%s,' paxos ideal aeron etcd jgroups jraft microraft ratis groups sql ranges)benchmarks")
features/run.sh build

if [ $# -eq 0 ]; then
    set -- $parts
    mkdir -p published
    rm -f published/*.txt
    {
        echo "Measured at commit $(git rev-parse --short HEAD) on $(date +%F). The machine had $(nproc) cores" \
            "($(sed -n 's/^model name.*: //p' /proc/cpuinfo | head -n 1)) and"
        echo "$(free -g | awk '/^Mem/ { print $2 }') GiB of memory, and ran $(uname -sr | cut -d- -f1) with" \
            "$(df --output=fstype . | tail -n 1) and JDK $(java --version | awk 'NR == 1 { print $2 }')."
        echo "TCP used the congestion control \`$(cat /proc/sys/net/ipv4/tcp_congestion_control)\`," \
            "send buffers of up to $(awk '{ print $3 / 2^20 }' /proc/sys/net/ipv4/tcp_wmem) MiB and" \
            "receive buffers of up to $(awk '{ print $3 / 2^20 }' /proc/sys/net/ipv4/tcp_rmem) MiB."
    } > published/run.txt
fi

# run DIRECTORY ARGUMENT...: appends the results of one benchmark to those of the current part.
run() {
    directory=$1
    shift
    "$directory/run.sh" "$@" "--results=$results"
}

# secure ARGUMENT...: runs peers, with TLS for each variant that supports it and does not say otherwise.
secure() {
    for argument; do
        shift
        case $argument in
            --* | fleet | ideal* | aeron* | microraft* | *tls=*) ;;
            *) argument=$(echo "$argument" | sed -E -e 's/^([a-z]+):/\1:tls=true,/' -e t -e 's/^[a-z]+/&:tls=true/') ;;
        esac
        set -- "$@" "$argument"
    done
    run peers "$@"
}

rounds='--together --warmup=2 --rounds=3 --settle=0.2 --measure=1 --slices=60'

remote() {
    secure $rounds --steps=w512c16,w1 --idle=15 paxos jraft ratis etcd || return
    # Aeron polls while it is idle, which would disturb the others.
    secure $rounds --steps=w512c16,w1 aeron:sync=1
}

embedded() {
    secure $rounds --steps=w512,w1 jgroups:steps=w512+r64+w1@embedded paxos:steps=w512+r64+w1@embedded \
        paxos:tls=false@embedded ideal@embedded ideal:log=none,steps=r64@embedded microraft:store=sqlite@allinone \
        paxos:lease=true,steps=r64@embedded paxos:tier=1@embedded jraft@embedded
}

# Large commands fill the logs quickly, so they get clusters of their own. They may also leave the disk slow, so
# they come last.
large() {
    secure $rounds --steps=w16k64 jgroups@embedded paxos@embedded paxos:tls=false@embedded jraft@embedded
}

start() {
    secure --what=start --rounds=3 --measure=0 paxos@embedded jgroups@embedded jraft@embedded ratis@embedded etcd \
        paxos:cds=true@embedded paxos:aot=true@embedded
}

minute() {
    secure --what=start --rounds=3 --measure=60 paxos@embedded jgroups@embedded etcd paxos:tier=1@embedded
}

failures() {
    secure --what=failover --rounds=3 --window=4.5 jgroups@embedded paxos jraft ratis etcd:connect=any &&
        secure --what=recovery --rounds=1 --count=500000 paxos
}

returning() {
    secure fleet --clients=300 --idle=0 --warmup=3 --measure=1 --rounds=3 paxos etcd &&
        ! grep -E ' aborted=|=Infinity' "$results"
}

features() {
    run features bulk bulk-tls move checkpoint jdbc import ranges json
}

groups() {
    run groups run --rounds=1 --warmup=3 --measure=4 --patience=90 --steps=rest,all,kill \
        host:groups=1000 host:groups=100 jraft:groups=100,election=5000
}

# transfers DIRECTORY SYSTEM...: the JIT compilers get priority, which shortens the warm-up. They rest in a warm slice.
transfers() (
    export JAVA_TOOL_OPTIONS='-XX:ThreadPriorityPolicy=1 -XX:CompilerThreadPriority=-15'
    run "$@" --together --warmup=2 --rounds=60 --settle=0.15 --measure=0.08 --clients=64,1
)

sql() {
    transfers sql paxos-sql paxos-jdbc postgresql
}

ranges() {
    transfers ranges paxos-ranges etcd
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
        sed -E -e 's/[:,]steps=[^ @]*//' -e 's/tls=true,//' -e 's/:tls=true//' "$results" > "published/$part.txt"
        if [ -n "$commit" ] && [ "$commit" != "$(git rev-parse --short HEAD)" ]; then
            sed -i '/^Some parts /d' published/run.txt
            echo "Some parts were measured with the same library and a later benchmark, up to commit" \
                "$(git rev-parse --short HEAD)." >> published/run.txt
        fi
    else
        failed="$failed $part"
    fi
    echo "== $part took $(($(date +%s) - began)) s"
done
[ -z "$failed" ] || refuse "the documentation is unchanged, because some parts failed. Repeat them: publish.sh$failed"
peers/run.sh report
