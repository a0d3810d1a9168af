#!/bin/sh
# Compares the transfers per second of SQL databases. See README.md.
#   ./run.sh build
#   ./run.sh [--clients=64,1] [--warmup=20] [--measure=10] [--rounds=3] [--results=target/results.txt] SYSTEM...
#   ./run.sh table RESULTS...
set -eu
cd "$(dirname "$0")"
if [ "${1:-}" = build ]; then
    (cd ../.. && mvn -q -B -Dmaven.test.skip -Dmaven.javadoc.skip -Djacoco.skip -Dspotless.check.skip \
        -pl paxos-sql -am install)
    (cd ../peers && mvn -q -B -pl .,core install)
    exec mvn -q -B package
fi
[ -d target/lib ] || { echo "not built yet: ./run.sh build" >&2; exit 2; }
disk=$(lsblk -no pkname "$(df --output=source . | tail -1)" 2>/dev/null | head -1)
[ -n "$disk" ] || disk=$(basename "$(df --output=source . | tail -1)")
exec java -Xms512m -Xmx2g -Dfile.encoding=UTF-8 -Ddisk="$disk" \
    -cp 'target/classes:target/lib/*' peerbench.BankRunner "$@"
