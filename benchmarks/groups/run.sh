#!/bin/sh
# Measures the cost of running many groups in one process. See README.md.
#   ./run.sh build
#   ./run.sh run [--steps=rest,all,one,restart,kill,replace] [--warmup=5] [--measure=4] [--rounds=3] ... [SYSTEM...]
#   ./run.sh table RESULTS...
set -eu
cd "$(dirname "$0")"
. ../common.sh
if [ "${1:-}" = build ]; then
    shift
    build groups,jraft "$@"
    exit
fi
require_build
exec java -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 \
    -cp 'target/classes:target/lib/*' peerbench.GroupsRunner "$@"
