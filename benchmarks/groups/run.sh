#!/bin/sh
# Measures the cost of running many groups in one process. See README.md.
#   ./run.sh build
#   ./run.sh run [--steps=rest,all,one,restart,kill,replace] [--warmup=12] [--measure=4] [--rounds=3] ... [SYSTEM...]
#   ./run.sh table RESULTS...
set -eu
cd "$(dirname "$0")"
if [ "${1:-}" = build ]; then
    (cd ../.. && mvn -q -B -Dmaven.test.skip -Dmaven.javadoc.skip -Djacoco.skip \
        -pl extensions/paxos-bom,paxos-storage,paxos-transport-netty -am install)
    (cd ../peers && mvn -q -B -pl .,core,jraft install)
    exec mvn -q -B package
fi
[ -d target/lib ] || { echo "not built yet: ./run.sh build" >&2; exit 2; }
exec java -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dfile.encoding=UTF-8 \
    -cp 'target/classes:target/lib/*' peerbench.GroupsRunner "$@"
