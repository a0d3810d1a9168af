#!/bin/sh
# Compares the transfers per second of transactional maps. See README.md.
#   ./run.sh build
#   ./run.sh [--clients=64,1] [--warmup=5] [--measure=10] [--rounds=3] [--results=target/results.txt]
#            [--workloads=spread] [--together] [--settle=0.3] SYSTEM...
#   ./run.sh table RESULTS...
set -eu
cd "$(dirname "$0")"
. ../common.sh
if [ "${1:-}" = build ]; then
    shift
    build ranges "$@"
    exit
fi
require_build
exec java -Xms512m -Xmx2g --enable-native-access=ALL-UNNAMED -Ddisk="$(disk)" \
    -cp 'target/classes:target/lib/*' peerbench.Maps "$@"
