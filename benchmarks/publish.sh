#!/bin/sh
# Measures all published figures at the current commit. See "Publishing figures" in README.md.
#   ./publish.sh [peers] [links] [fleet] [sql] [groups] [ranges]
set -eu
cd "$(dirname "$0")"
[ $# -gt 0 ] || set -- peers links fleet sql groups ranges
for part; do
    case $part in
        peers | links | fleet | sql | groups | ranges) ;;
        *) echo "there is no part $part: use peers, links, fleet, sql, groups or ranges" >&2; exit 2 ;;
    esac
done
if [ -n "$(git status --porcelain -- .. ':!../docs' ':!../*.md' ':!*/published/*')" ]; then
    echo "the figures must name a commit, so commit your changes first" >&2
    exit 2
fi
COMMIT=$(git describe --always)
export COMMIT

# measure DIRECTORY NAME ARGUMENT...: replaces DIRECTORY/published/NAME.txt if the measurement succeeds.
measure() {
    directory=$1 file=$2.txt
    shift 2
    rm -f "$directory/target/$file"
    "$directory/run.sh" "$@" --results="target/$file"
    cp "$directory/target/$file" "$directory/published/"
}

for part; do
    case $part in
        peers) peers/run.sh publish ;;
        links) peers/run.sh links ;;
        fleet) peers/run.sh fleet ;;
        sql) measure sql transfers compare ;;
        groups)
            once='run --rounds=1 --measure=10 --patience=300'
            measure groups busy $once --warmup=60 --steps=all,one node host:groups=100 host:groups=1000
            measure groups idle $once --steps=restart,rest,kill,replace \
                node host:groups=100 host:groups=1000 host:groups=10000 jraft:groups=100,election=5000 ;;
        ranges)
            measure ranges new --clients=64 --rounds=1 --warmup=40 --measure=6 \
                paxos-ranges etcd paxos-ranges:disk=true paxos-ranges:ranges=2
            measure ranges warm --clients=64,1 --rounds=1 --warmup=150 --measure=6 paxos-ranges etcd ;;
    esac
done
