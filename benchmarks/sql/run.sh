#!/bin/sh
# Compares the transfers per second of SQL databases. See README.md.
#   ./run.sh build
#   ./run.sh [--clients=64,1] [--warmup=5] [--measure=10] [--rounds=3] [--results=target/results.txt]
#            [--workloads=spread] [--together] [--settle=0.3] SYSTEM...
#   ./run.sh table RESULTS...
set -eu
cd "$(dirname "$0")"
. ../common.sh
if [ "${1:-}" = build ]; then
    shift
    build sql "$@"
    exit
fi
require_build
# Debian installs PostgreSQL outside the usual PATH.
for bin in /usr/lib/postgresql/*/bin; do PATH=$PATH:$bin; done
exec java -Xms512m -Xmx2g --enable-native-access=ALL-UNNAMED -Ddisk="$(disk)" ${CLIENT_JVM_FLAGS:-} \
    -cp 'target/classes:target/lib/*' peerbench.BankRunner "$@"
