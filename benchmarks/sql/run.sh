#!/bin/sh
# Compares the transfers per second of SQL databases. See README.md.
#   ./run.sh build
#   ./run.sh compare [SETTING...] [SYSTEM...]
#   ./run.sh [--clients=64,1] [--warmup=20] [--measure=10] [--rounds=3] [--results=target/results.txt]
#            [--workloads=spread] [--together] [--settle=0.3] SYSTEM...
#   ./run.sh table RESULTS...
set -eu
cd "$(dirname "$0")"
if [ "${1:-}" = build ]; then
    (cd ../.. && mvn -q -B -Dmaven.test.skip -Dmaven.javadoc.skip -Djacoco.skip \
        -pl extensions/paxos-sql -am install)
    (cd ../peers && mvn -q -B -pl .,core install)
    exec mvn -q -B package
fi
if [ "${1:-}" = compare ]; then
    shift
    set -- --together --workloads=spread,hot --warmup=70 --measure=1.2 --rounds=5 \
        --results="target/compare-$(date +%Y-%m-%d-%H%M%S).txt" \
        paxos-sql postgresql paxos-jdbc@embedded paxos-jdbc "$@"
fi
[ -d target/lib ] || { echo "not built yet: ./run.sh build" >&2; exit 2; }
disk=$(lsblk -no pkname "$(df --output=source . | tail -1)" 2>/dev/null | head -1)
[ -n "$disk" ] || disk=$(basename "$(df --output=source . | tail -1)")
# Debian installs the servers outside the usual PATH.
for bin in /usr/sbin /usr/lib/postgresql/*/bin; do PATH=$PATH:$bin; done
exec java -Xms512m -Xmx2g -Dfile.encoding=UTF-8 -Ddisk="$disk" ${CLIENT_JVM_FLAGS:-} \
    -cp 'target/classes:target/lib/*' peerbench.BankRunner "$@"
