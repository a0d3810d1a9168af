package dev.multipaxos.tools;

import dev.multipaxos.GroupStatus;
import dev.multipaxos.HostStatus;
import dev.multipaxos.operator.GroupInfo;
import dev.multipaxos.operator.GroupListing;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.wire.PeerText;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import tools.jackson.core.JsonGenerator;

/**
 * The groups of a cluster of hosts, combined from the listings of all responding hosts. Requesting a listing does not
 * make idle groups resume their heartbeats.
 *
 * @param rows the groups, sorted by name
 * @param isComplete false if a host omitted groups that this client is not authorized to see
 */
record GroupTable(List<Row> rows, boolean isComplete) {

    /**
     * One group.
     *
     * @param info the group's entry in the most recent copy of the catalog
     * @param replicas the status of the replicas, by host
     * @param silent the group's hosts that did not respond
     * @param full the group's hosts whose disk is full
     */
    record Row(GroupInfo info, Map<Integer, GroupStatus> replicas, List<Integer> silent, List<Integer> full) {

        /**
         * {@return the leader's host, as reported by the most advanced replica that knows a leader; 0 if there is none}
         */
        int leader() {
            return replicas.values().stream()
                    .filter(replica -> replica.leader() != 0)
                    .max(Comparator.comparingLong(GroupStatus::chosenUpTo))
                    .map(GroupStatus::leader)
                    .orElse(0);
        }

        long chosenUpTo() {
            return replicas.values().stream()
                    .mapToLong(GroupStatus::chosenUpTo)
                    .max()
                    .orElse(0);
        }

        long lag() {
            return replicas.values().stream()
                    .mapToLong(GroupStatus::behindSlots)
                    .max()
                    .orElse(0);
        }

        /** {@return how many of the group's hosts are known to run their replica} */
        long running() {
            return info.hosts().stream()
                    .map(replicas::get)
                    .filter(replica -> replica != null
                            && (replica.state() == GroupStatus.State.AWAKE
                                    || replica.state() == GroupStatus.State.RESTING))
                    .count();
        }

        /** {@return whether full disks leave too few replicas to commit a write} */
        private boolean lacksSpace() {
            return !full.isEmpty()
                    && 2 * (info.hosts().size() - silent.size() - full.size())
                            <= info.hosts().size();
        }

        /** {@return a rank for sorting; the most serious problems have the lowest rank} */
        int rank() {
            if (2 * running() <= info.hosts().size() || leader() == 0 || lacksSpace()) {
                return 0;
            }
            return problems().size() > silent.size() ? 1 : 2;
        }

        List<String> problems() {
            List<String> problems = new ArrayList<>();
            if (2 * running() <= info.hosts().size()) {
                problems.add("only " + running() + " of " + info.hosts().size() + " replicas are known to run");
            }
            if (leader() == 0) {
                problems.add("no leader");
            }
            if (lacksSpace()) {
                problems.add("no majority can write, because the disk is full on hosts " + full);
            }
            for (int host : info.hosts()) {
                GroupStatus replica = replicas.get(host);
                if (silent.contains(host)) {
                    problems.add("host " + host + " does not respond");
                } else if (replica == null || replica.state() == GroupStatus.State.OPENING) {
                    problems.add("not open on host " + host);
                } else if (replica.state() == GroupStatus.State.STOPPED) {
                    problems.add("stopped on host " + host
                            + (replica.failure() == null
                                    ? ""
                                    : ": " + PeerText.oneLine(String.valueOf(replica.failure()))));
                } else if (replica.executing().toSeconds() > 0) {
                    problems.add("a command has been running on host " + host + " for "
                            + replica.executing().toSeconds() + " s");
                }
            }
            return problems;
        }

        void write(JsonGenerator json) {
            json.writeStartObject();
            json.writeStringProperty("name", info.name());
            json.writeStringProperty("type", info.type());
            Output.writeNumbers(json, "hosts", info.hosts());
            json.writeBooleanProperty("moving", info.moving());
            json.writeBooleanProperty("placed", info.placed());
            json.writeNumberProperty("leader", leader());
            json.writeNumberProperty("preferredLeader", info.preferred());
            json.writeNumberProperty("chosenUpToSlot", chosenUpTo());
            json.writeNumberProperty("lagSlots", lag());
            Output.writeTexts(json, "problems", problems());
            json.writeEndObject();
        }
    }

    /** Requests the listings in parallel. Throws {@link CommandFailed} if no host provides one. */
    static GroupTable of(Operator operator, HostSurvey hosts) {
        Map<Integer, CompletableFuture<GroupListing>> requests = new TreeMap<>();
        hosts.catalog().responding().forEach(host -> requests.put(host.id(), operator.listGroups(host.reachedAt())));
        List<Integer> newestFirst = hosts.statuses().values().stream()
                .sorted(Comparator.comparingLong(
                        status -> -status.catalog().log().executedSlot()))
                .map(HostStatus::host)
                .toList();
        List<Integer> responding = new ArrayList<>();
        Map<Integer, Map<Integer, GroupStatus>> replicas = new HashMap<>();
        GroupListing newest = null;
        StringBuilder failures = new StringBuilder();
        for (int host : newestFirst) {
            try {
                GroupListing listing =
                        Objects.requireNonNull(requests.get(host)).join();
                responding.add(host);
                newest = newest == null ? listing : newest;
                for (GroupInfo group : listing.groups()) {
                    if (group.replica() != null) {
                        replicas.computeIfAbsent(group.id(), id -> new TreeMap<>())
                                .put(host, group.replica());
                    }
                }
            } catch (CompletionException e) {
                failures.append("\n  ").append(CommandFailed.of(e).getMessage());
            }
        }
        if (newest == null) {
            hosts.catalog().members().stream()
                    .filter(host -> host.status() == null)
                    .forEach(host -> failures.append("\n  " + host.reachedAt() + ": " + host.failure()));
            throw CommandFailed.withoutStatus("no host listed its groups:" + failures);
        }
        List<Integer> full = hosts.statuses().values().stream()
                .filter(status -> responding.contains(status.host())
                        && status.catalog().storage().disk().isFull())
                .map(HostStatus::host)
                .toList();
        return new GroupTable(
                newest.groups().stream()
                        .sorted(Comparator.comparing(GroupInfo::name))
                        .map(group -> new Row(
                                group,
                                replicas.getOrDefault(group.id(), Map.of()),
                                group.hosts().stream()
                                        .filter(host -> !responding.contains(host))
                                        .toList(),
                                group.hosts().stream().filter(full::contains).toList()))
                        .toList(),
                newest.complete());
    }

    /** {@return the groups as a table} */
    static List<String> lines(List<Row> rows) {
        TextTable table = new TextTable("GROUP", "TYPE", "HOSTS", "LEADER", "SLOT", "LAG", "PROBLEMS");
        for (Row row : rows) {
            table.add(
                    PeerText.quoted(row.info().name()),
                    row.info().type(),
                    (row.info().moving() ? "moving to " : row.info().placed() ? "placed on " : "")
                            + row.info().hosts(),
                    row.leader() == 0 ? "none" : row.leader(),
                    row.replicas().isEmpty() ? "unknown" : row.chosenUpTo(),
                    row.replicas().isEmpty() ? "unknown" : row.lag(),
                    String.join("; ", row.problems()));
        }
        return table.lines();
    }

    /** {@return the groups that have problems, the most serious first} */
    List<Row> withProblems() {
        return rows.stream()
                .filter(row -> !row.problems().isEmpty())
                .sorted(Comparator.comparingInt(Row::rank))
                .toList();
    }
}
