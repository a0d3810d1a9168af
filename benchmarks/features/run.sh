#!/bin/sh
# Times features beside their references. See README.md.
#   ./run.sh build
#   ./run.sh [--rounds=3] [--mib=512] [--results=target/results.txt] [FEATURE...]
set -eu
cd "$(dirname "$0")"
. ../common.sh
if [ "${1:-}" = build ]; then
    shift
    build features "$@"
    (cd ../.. && mvn -q -B -Dmaven.test.skip -pl paxos-tools -am package "$@")
    rm -rf target/paxos && mkdir target/paxos
    tar -xzf ../../paxos-tools/target/paxos-*.tar.gz -C target/paxos --strip-components=1
    exit
fi
require_build
# Debian installs PostgreSQL outside the usual PATH.
for bin in /usr/lib/postgresql/*/bin; do PATH=$PATH:$bin; done
exec java -Xms512m -Xmx2g --enable-native-access=ALL-UNNAMED -Dpaxos="${PAXOS:-$PWD/target/paxos}" \
    -cp "${JARS:+$JARS/*:}target/classes:target/lib/*" peerbench.FeatureRunner "$@"
