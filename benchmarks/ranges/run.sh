#!/bin/sh
# Compares the transfers per second of transactional maps. See README.md.
#   ./run.sh compare [--rounds=2] ...
#   ./run.sh build
#   ./run.sh [--clients=64,1] [--warmup=5] [--measure=10] [--rounds=3] [--results=target/results.txt] SYSTEM...
#   ./run.sh table RESULTS...
set -eu
cd "$(dirname "$0")"
. ../common.sh
case "${1:-}" in
    build) shift
        rm -rf target/lib
        build ranges "$@"
        exit ;;
    compare) shift
        ./run.sh build
        exec ./run.sh --results="target/compare-$(date +%Y-%m-%d-%H%M%S).txt" --rounds=2 --measure=6 "$@" \
            paxos-ranges etcd paxos-ranges:ranges=2 paxos-ranges:disk=true ignite galera ;;
esac
require_build
PATH=$PATH:/usr/sbin # Debian installs mariadbd here
exec java -Xms512m -Xmx2g @ignite.options -Dfile.encoding=UTF-8 -Ddisk="$(disk)" \
    -cp 'target/classes:target/lib/*' peerbench.Maps "$@"
