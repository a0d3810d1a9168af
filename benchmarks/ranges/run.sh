#!/bin/sh
# Compares the transfers per second of transactional maps. See README.md.
#   ./run.sh compare [--rounds=2] ...
#   ./run.sh build
#   ./run.sh [--clients=64,1] [--warmup=20] [--measure=10] [--rounds=3] [--results=target/results.txt] SYSTEM...
#   ./run.sh table RESULTS...
set -eu
cd "$(dirname "$0")"
case "${1:-}" in
    build)
        # Use the install goal, because the install phase would build Javadoc first.
        (cd ../.. && mvn -q -B -Dmaven.test.skip -Djacoco.skip -pl extensions/paxos-sql,:paxos-rocksdb -am package install:install)
        (cd ../peers && mvn -q -B -pl .,core install)
        (cd ../sql && mvn -q -B -Dmaven.test.skip install)
        rm -rf target/lib
        exec mvn -q -B package ;;
    compare) shift
        ./run.sh build
        exec ./run.sh --results="target/compare-$(date +%Y-%m-%d-%H%M%S).txt" --rounds=2 --warmup=40 --measure=6 "$@" \
            paxos-ranges etcd paxos-ranges:ranges=2 paxos-ranges:disk=true ignite galera ;;
esac
[ -d target/lib ] || { echo "not built yet: ./run.sh build" >&2; exit 2; }
disk=$(lsblk -no pkname "$(df --output=source . | tail -1)" 2>/dev/null | head -1)
[ -n "$disk" ] || disk=$(basename "$(df --output=source . | tail -1)")
PATH=$PATH:/usr/sbin # Debian installs mariadbd here
exec java -Xms512m -Xmx2g @ignite.options -Dfile.encoding=UTF-8 -Ddisk="$disk" \
    -cp 'target/classes:target/lib/*' peerbench.Maps "$@"
