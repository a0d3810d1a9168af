package dev.multipaxos.runtime.host.catalog;

import dev.multipaxos.wire.catalog.HostEntry;
import java.util.List;

/** Counts hosts by zone. A host without a zone shares its zone with no other host. */
final class Zones {

    private final Catalog catalog;

    Zones(Catalog catalog) {
        this.catalog = catalog;
    }

    /** {@return the zone of a host; empty if it has none} */
    String of(int host) {
        HostEntry entry = catalog.host(host);
        return entry == null ? "" : entry.zone();
    }

    /** {@return how many of the given hosts are in the zone of {@code host}} */
    int shared(int host, List<Integer> hosts) {
        String zone = of(host);
        return zone.isEmpty()
                ? 0
                : (int) hosts.stream().filter(other -> of(other).equals(zone)).count();
    }

    /** {@return the largest number of the given hosts that are in one zone} */
    int mostInOne(List<Integer> hosts) {
        return hosts.stream().mapToInt(host -> shared(host, hosts)).max().orElse(0);
    }

    /** {@return the zone that has the most of the given hosts} */
    String largest(List<Integer> hosts) {
        int most = mostInOne(hosts);
        return hosts.stream()
                .filter(host -> shared(host, hosts) == most)
                .map(this::of)
                .findFirst()
                .orElse("");
    }

    /** {@return whether several of the given hosts share a zone, and the other hosts are not a majority} */
    boolean isCrowded(List<Integer> hosts) {
        int most = mostInOne(hosts);
        return most > 1 && 2 * most >= hosts.size();
    }

    /** {@return the hosts that have no zone and are not retired} */
    List<Integer> hostsWithout() {
        return catalog.hosts().stream()
                .filter(host -> !host.retired() && host.zone().isEmpty())
                .map(HostEntry::id)
                .toList();
    }
}
