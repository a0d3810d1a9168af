package dev.multipaxos.runtime.monitoring;

import dev.multipaxos.CursorStatus;
import dev.multipaxos.GroupStatus;
import dev.multipaxos.HostStatus;
import dev.multipaxos.HostStatus.AffectedGroups;
import dev.multipaxos.HostStatus.ReplicaSet;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.SecurityStatus;
import dev.multipaxos.Slowdown;
import dev.multipaxos.SnapshotTransfer;
import dev.multipaxos.StoreStatus;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.spi.CertificateStatus;
import dev.multipaxos.spi.CertificateStatus.Certificate;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.EncryptionStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The text encoding of a status that is sent to an operator. Each line holds a name, a space and a value. The parser
 * ignores unknown names and treats a missing value as 0 or empty, so that a member and an operator's tool may run
 * different library versions.
 */
public final class StatusText {

    private StatusText() {}

    /**
     * {@return the status as text} The failure cause is omitted: only a stopped node has a failure cause, and a stopped
     * node does not respond to requests.
     */
    public static String write(NodeStatus status) {
        List<String> fields = new ArrayList<>();
        put(fields, "role", status.role());
        put(fields, "node", status.node());
        put(fields, "group", status.group());
        put(fields, "leader", status.leader());
        put(fields, "ballotRound", status.ballot().round());
        put(fields, "ballotNode", status.ballot().node());
        put(fields, "port", status.port());
        put(fields, "chosenUpTo", status.log().chosenUpTo());
        put(fields, "knownUpTo", status.log().knownUpTo());
        put(fields, "executedSlot", status.log().executedSlot());
        put(fields, "clearedUpTo", status.log().clearedUpTo());
        put(fields, "waitingBytes", status.log().waitingBytes());
        put(fields, "executingMillis", status.log().executing().toMillis());
        put(fields, "lagMillis", status.log().lag().toMillis());
        put(fields, "logTimeMillis", status.log().time().toEpochMilli());
        put(fields, "rebuilding", status.log().rebuilding());
        for (CursorStatus cursor : status.log().cursors()) {
            String figures = list(List.of(cursor.lagSlots(), cursor.lagBytes(), cursor.retainedBytesMax()));
            put(fields, "cursor", figures + " " + cursor.isOverLimit() + " " + cursor.name());
        }
        status.load().workProblems().forEach(problem -> put(fields, "workProblem", problem));
        put(fields, "snapshotSlot", status.snapshot().slot());
        put(fields, "storageId", status.storage().id());
        put(fields, "bootCount", status.storage().bootCount());
        put(fields, "durablePosition", status.storage().durablePosition());
        put(fields, "writingMillis", status.storage().writing().toMillis());
        put(fields, "readsPastCache", status.storage().readsPastCache());
        put(fields, "pendingCalls", status.load().pendingCalls());
        put(fields, "pendingCallsMax", status.load().pendingCallsMax());
        put(fields, "pendingBytes", status.load().pendingBytes());
        put(fields, "memoryBytes", status.load().memoryBytes());
        put(fields, "memoryBytesMax", status.load().memoryBytesMax());
        put(fields, "sessions", status.load().sessions());
        put(fields, "framesDropped", status.load().framesDropped());
        put(fields, "version", status.membership().version());
        put(fields, "ownVersion", status.membership().ownVersion());
        put(fields, "valueBytes", status.membership().valueBytes());
        put(fields, "cluster", status.membership().cluster());
        status.membership().addresses().forEach((node, address) -> put(fields, "address", node + " " + address));
        put(fields, "origin", status.membership().origin());
        if (!status.membership().joining().isEmpty()) {
            put(fields, "joining", status.membership().joining());
        }
        if (!status.membership().unlisted().isEmpty()) {
            put(fields, "unlisted", list(status.membership().unlisted()));
        }
        put(fields, "snapshotTimeMillis", time(status));
        put(fields, "diskLevel", status.storage().disk().level());
        put(fields, "diskUsableBytes", status.storage().disk().usableBytes());
        put(fields, "diskReason", status.storage().disk().reason());
        for (StoreStatus store : status.storage().stores()) {
            DiskSpace disk = store.disk();
            put(fields, "store", store.declaredEncrypted() + " " + store.directory());
            put(fields, "storeDisk", disk.level() + " " + disk.usableBytes() + " " + disk.reason());
        }
        put(fields, "storeFullReason", status.storage().storeFullReason());
        put(fields, "connected", list(status.peers().connected()));
        putTimes(fields, "roundTripNanos", status.peers().roundTrips());
        putTimes(fields, "peerLagNanos", status.peers().lags());
        for (Slowdown slowdown : status.peers().slowdowns()) {
            put(fields, "slowdown", slowdown.member() + " " + slowdown.cause() + " " + slowdown.detail());
        }
        put(fields, "members", list(status.membership().members()));
        put(fields, "settled", status.membership().isSettled());
        put(fields, "awaitedFounders", list(status.membership().awaitedFounders()));
        put(fields, "phase1", status.membership().phase1());
        put(fields, "phase2", status.membership().phase2());
        status.membership().zones().forEach((member, zone) -> put(fields, "zone", member + " " + zone));
        put(fields, status.security());
        for (SnapshotTransfer transfer : status.snapshot().transfers()) {
            put(
                    fields,
                    "transfer",
                    list(List.of(
                            transfer.from(), transfer.to(), transfer.slot(), transfer.bytes(), transfer.totalBytes())));
        }
        return String.join("\n", fields);
    }

    /**
     * {@return the status of a host as text} The text begins with the status of the host's catalog, so {@link #read}
     * accepts it too. It has no line per group.
     */
    public static String write(HostStatus status) {
        List<String> fields = new ArrayList<>(List.of(write(status.catalog())));
        put(fields, "groups", status.groups());
        put(fields, "leading", status.leading());
        put(fields, "resting", status.resting());
        put(fields, "opening", status.opening());
        put(fields, "stopped", status.stopped());
        put(fields, "moving", status.moving());
        put(fields, "leaderless", status.leaderless());
        put(fields, "leaderlessMillis", status.leaderlessFor().toMillis());
        status.hanging().forEach(name -> put(fields, "hanging", name));
        put(fields, "backlogSlots", status.backlog().slots());
        put(fields, "backlogBytes", status.backlog().bytes());
        put(fields, "backlogMillis", status.backlog().longest().toMillis());
        for (AffectedGroups groups : status.affected()) {
            put(fields, groups.reason() + ".count", groups.count());
            groups.names().forEach(name -> put(fields, groups.reason() + ".name", name));
            put(fields, groups.reason() + ".example", groups.example());
        }
        status.placementProblems().forEach(problem -> put(fields, "placementProblem", problem));
        for (ReplicaSet set : status.replicaSets()) {
            put(
                    fields,
                    "replicaSet",
                    list(set.hosts()) + " " + list(List.of(set.groups(), set.unavailable(), set.moving())));
        }
        return String.join("\n", fields);
    }

    /**
     * {@return the status of a group on a host as text} If the group has failed, only the string form of the exception
     * is included.
     */
    public static String write(GroupStatus status) {
        List<String> fields = new ArrayList<>();
        put(fields, "name", status.name());
        put(fields, "type", status.type());
        put(fields, "state", status.state());
        put(fields, "hosts", list(status.hosts()));
        put(fields, "moving", status.moving());
        put(fields, "leader", status.leader());
        put(fields, "leaderlessNanos", status.leaderless().toNanos());
        put(fields, "chosenUpTo", status.chosenUpTo());
        put(fields, "behindSlots", status.behindSlots());
        put(fields, "slotsPerSecond", status.slotsPerSecond());
        put(fields, "executingMillis", status.executing().toMillis());
        put(fields, "failure", Objects.toString(status.failure(), ""));
        put(fields, "replicas", status.replicas());
        put(fields, "wantedReplicas", status.wantedReplicas());
        return String.join("\n", fields);
    }

    private static void put(List<String> fields, SecurityStatus security) {
        put(fields, "checkedAtMillis", security.checkedAt().toEpochMilli());
        for (Certificate each : security.tls().certificates()) {
            put(fields, "certificate", each.notBeforeMillis() + " " + each.notAfterMillis() + " " + each.name());
        }
        put(fields, "certificateProblem", security.tls().problem());
        EncryptionStatus encryption = security.encryption();
        put(fields, "currentKey", encryption.currentKey());
        put(fields, "unencryptedFiles", encryption.unencryptedFiles());
        put(fields, "oldKeyFiles", encryption.oldKeyFiles());
        encryption.neededKeys().forEach(key -> put(fields, "neededKey", key));
        put(fields, "keyProblem", encryption.problem());
    }

    private static void putTimes(List<String> fields, String name, Map<Integer, Duration> times) {
        times.forEach((member, time) -> put(fields, name, member + " " + time.toNanos()));
    }

    private static long time(NodeStatus status) {
        Instant time = status.snapshot().time();
        return time == null ? 0 : time.toEpochMilli();
    }

    private static void put(List<String> fields, String name, Object value) {
        fields.add(name + " " + String.valueOf(value).replace('\n', ' ').replace('\r', ' '));
    }

    private static String list(List<? extends Number> numbers) {
        return numbers.stream().map(String::valueOf).collect(Collectors.joining(","));
    }

    /**
     * Parses the output of {@link #write(NodeStatus)}.
     *
     * @throws IllegalArgumentException if the text is not a valid status
     */
    public static NodeStatus read(String text) {
        return node(new Fields(text));
    }

    /**
     * {@return whether a status comes from a host}
     *
     * @throws IllegalArgumentException if the text is not a valid status
     */
    public static boolean isHost(String text) {
        return !new Fields(text).all("groups").isEmpty();
    }

    /**
     * Parses the output of {@link #write(HostStatus)}. Kinds of problems that this library version does not know are
     * omitted.
     *
     * @throws IllegalArgumentException if the text is not a valid status of a host
     */
    public static HostStatus readHost(String text) {
        Fields fields = new Fields(text);
        if (fields.all("groups").isEmpty()) {
            throw new IllegalArgumentException("the status does not come from a host");
        }
        NodeStatus catalog = node(fields);
        return new HostStatus(
                catalog.node(),
                catalog.membership().members(),
                catalog.peers().connected(),
                catalog.leader(),
                (int) fields.number("groups"),
                (int) fields.number("leading"),
                (int) fields.number("resting"),
                (int) fields.number("opening"),
                (int) fields.number("stopped"),
                (int) fields.number("moving"),
                (int) fields.number("leaderless"),
                Duration.ofMillis(fields.number("leaderlessMillis")),
                List.copyOf(fields.all("hanging")),
                catalog.load().pendingCalls(),
                catalog.storage().disk(),
                catalog.role() != NodeStatus.Role.STOPPED,
                null,
                catalog.security(),
                catalog,
                new HostStatus.Backlog(
                        fields.number("backlogSlots"),
                        fields.number("backlogBytes"),
                        Duration.ofMillis(fields.number("backlogMillis"))),
                Stream.of(NodeHealth.Reason.values())
                        .map(reason -> new AffectedGroups(
                                reason,
                                (int) fields.number(reason + ".count"),
                                fields.all(reason + ".name"),
                                fields.text(reason + ".example")))
                        .filter(groups -> groups.count() > 0)
                        .toList(),
                fields.all("replicaSet").stream().map(StatusText::replicaSet).toList(),
                List.copyOf(fields.all("placementProblem")));
    }

    private static ReplicaSet replicaSet(String line) {
        String[] words = words(line, 2);
        List<Integer> counts = Fields.integers(words[1]);
        if (counts.size() < 3) {
            throw new IllegalArgumentException("malformed status line: " + line);
        }
        return new ReplicaSet(Fields.integers(words[0]), counts.get(0), counts.get(1), counts.get(2));
    }

    /**
     * Parses the output of {@link #write(GroupStatus)}.
     *
     * @throws IllegalArgumentException if the text is not a valid status of a group
     */
    public static GroupStatus readGroup(String text) {
        Fields fields = new Fields(text);
        return new GroupStatus(
                fields.text("name"),
                fields.text("type"),
                GroupStatus.State.valueOf(fields.text("state")),
                fields.nodes("hosts"),
                fields.flag("moving"),
                (int) fields.number("leader"),
                Duration.ofNanos(fields.number("leaderlessNanos")),
                fields.number("chosenUpTo"),
                fields.number("behindSlots"),
                fields.number("slotsPerSecond"),
                Duration.ofMillis(fields.number("executingMillis")),
                fields.text("failure").isEmpty() ? null : new RemoteFailure(fields.text("failure")),
                (int) fields.number("replicas"),
                (int) fields.number("wantedReplicas"));
    }

    /** A failure in another process. Its string form is that of the original exception. */
    @SuppressWarnings("OverrideThrowableToString")
    private static final class RemoteFailure extends RuntimeException {
        private static final long serialVersionUID = 1;

        RemoteFailure(String text) {
            super(text, null, false, false);
        }

        @Override
        public String toString() {
            return String.valueOf(getMessage());
        }
    }

    private static NodeStatus node(Fields fields) {
        long snapshotMillis = fields.number("snapshotTimeMillis");
        return NodeStatus.builder()
                .role(NodeStatus.Role.valueOf(fields.text("role")))
                .node((int) fields.number("node"))
                .group((int) fields.number("group"))
                .leader((int) fields.number("leader"))
                .port((int) fields.number("port"))
                .chosenUpTo(fields.number("chosenUpTo"))
                .knownUpTo(fields.number("knownUpTo"))
                .executedSlot(fields.number("executedSlot"))
                .clearedUpTo(fields.number("clearedUpTo"))
                .waitingBytes(fields.number("waitingBytes"))
                .executing(Duration.ofMillis(fields.number("executingMillis")))
                .lag(Duration.ofMillis(fields.number("lagMillis")))
                .logTime(Instant.ofEpochMilli(fields.number("logTimeMillis")))
                .rebuilding(fields.flag("rebuilding"))
                .cursors(fields.all("cursor").stream().map(StatusText::cursor).toList())
                .workProblems(fields.all("workProblem"))
                .snapshotSlot(fields.number("snapshotSlot"))
                .storageId(fields.number("storageId"))
                .bootCount(fields.number("bootCount"))
                .durablePosition(fields.number("durablePosition"))
                .writing(Duration.ofMillis(fields.number("writingMillis")))
                .readsPastCache(fields.flag("readsPastCache"))
                .pendingCalls((int) fields.number("pendingCalls"))
                .pendingCallsMax((int) fields.number("pendingCallsMax"))
                .pendingBytes(fields.number("pendingBytes"))
                .memoryBytes(fields.number("memoryBytes"))
                .memoryBytesMax(fields.number("memoryBytesMax"))
                .sessions((int) fields.number("sessions"))
                .framesDropped(fields.number("framesDropped"))
                .version((int) fields.number("version"))
                .ownVersion((int) fields.number("ownVersion"))
                .valueBytes((int) fields.number("valueBytes"))
                .cluster(fields.text("cluster"))
                .addresses(texts(fields, "address"))
                .origin(fields.text("origin"))
                .joining(fields.text("joining"))
                .unlisted(fields.nodes("unlisted"))
                .ballot(new Ballot(fields.number("ballotRound"), (int) fields.number("ballotNode")))
                .snapshotTime(snapshotMillis == 0 ? null : Instant.ofEpochMilli(snapshotMillis))
                .disk(new DiskSpace(
                        DiskSpace.Level.valueOf(fields.text("diskLevel")),
                        fields.number("diskUsableBytes"),
                        fields.text("diskReason")))
                .stores(stores(fields))
                .storeFullReason(fields.text("storeFullReason"))
                .connected(fields.nodes("connected"))
                .roundTrips(times(fields, "roundTripNanos"))
                .lags(times(fields, "peerLagNanos"))
                .slowdowns(slowdowns(fields))
                .members(fields.nodes("members"), fields.flag("settled"))
                .awaitedFounders(fields.nodes("awaitedFounders"))
                .transfers(fields.transfers)
                .quorums((int) fields.number("phase1"), (int) fields.number("phase2"))
                .zones(texts(fields, "zone"))
                .security(security(fields))
                .build();
    }

    private static CursorStatus cursor(String line) {
        String[] words = words(line, 3);
        List<Long> figures = Fields.numbers(words[0]);
        if (figures.size() < 3) {
            throw new IllegalArgumentException("malformed status line: " + line);
        }
        return new CursorStatus(
                words[2], figures.get(0), figures.get(1), figures.get(2), Boolean.parseBoolean(words[1]));
    }

    /** Each store has two lines, because both its directory and the reason for its disk level may contain spaces. */
    private static List<StoreStatus> stores(Fields fields) {
        List<String> lines = fields.all("store");
        List<String> disks = fields.all("storeDisk");
        List<StoreStatus> stores = new ArrayList<>();
        for (int i = 0; i < Math.min(lines.size(), disks.size()); i++) {
            String[] store = words(lines.get(i), 2);
            String[] disk = words(disks.get(i), 3);
            stores.add(new StoreStatus(
                    store[1],
                    new DiskSpace(DiskSpace.Level.valueOf(disk[0]), Long.parseLong(disk[1]), disk[2]),
                    Boolean.parseBoolean(store[0])));
        }
        return stores;
    }

    private static Map<Integer, Duration> times(Fields fields, String name) {
        Map<Integer, Duration> times = new HashMap<>();
        for (String line : fields.all(name)) {
            String[] words = words(line, 2);
            times.put(Integer.valueOf(words[0]), Duration.ofNanos(Long.parseLong(words[1])));
        }
        return times;
    }

    /** Omits the causes that this library version does not know. */
    private static List<Slowdown> slowdowns(Fields fields) {
        List<Slowdown> slowdowns = new ArrayList<>();
        for (String line : fields.all("slowdown")) {
            String[] words = words(line, 3);
            for (Slowdown.Cause cause : Slowdown.Cause.values()) {
                if (cause.name().equals(words[1])) {
                    slowdowns.add(new Slowdown(Integer.parseInt(words[0]), cause, words[2]));
                }
            }
        }
        return slowdowns;
    }

    private static Map<Integer, String> texts(Fields fields, String name) {
        Map<Integer, String> texts = new HashMap<>();
        for (String line : fields.all(name)) {
            String[] words = words(line, 2);
            texts.put(Integer.valueOf(words[0]), words[1]);
        }
        return texts;
    }

    private static SecurityStatus security(Fields fields) {
        return new SecurityStatus(
                new CertificateStatus(
                        fields.all("certificate").stream()
                                .map(StatusText::certificate)
                                .toList(),
                        fields.text("certificateProblem")),
                new EncryptionStatus(
                        fields.text("currentKey"),
                        (int) fields.number("unencryptedFiles"),
                        (int) fields.number("oldKeyFiles"),
                        fields.all("neededKey"),
                        fields.text("keyProblem")),
                Instant.ofEpochMilli(fields.number("checkedAtMillis")));
    }

    private static Certificate certificate(String line) {
        String[] words = words(line, 3);
        return new Certificate(words[2], Long.parseLong(words[0]), Long.parseLong(words[1]));
    }

    private static String[] words(String line, int count) {
        String[] words = line.split(" ", count);
        if (words.length < count) {
            throw new IllegalArgumentException("malformed status line: " + line);
        }
        return words;
    }

    /** The parsed fields of a status text. */
    private static final class Fields {
        private final Map<String, List<String>> values = new HashMap<>();
        private final List<SnapshotTransfer> transfers = new ArrayList<>();

        Fields(String text) {
            for (String line : text.lines().toList()) {
                int space = line.indexOf(' ');
                if (space < 0) {
                    throw new IllegalArgumentException("malformed status line: " + line);
                } else if (line.startsWith("transfer ")) {
                    List<Long> all = numbers(line.substring(space + 1));
                    transfers.add(new SnapshotTransfer(
                            all.get(0).intValue(), all.get(1).intValue(), all.get(2), all.get(3), all.get(4)));
                } else {
                    values.computeIfAbsent(line.substring(0, space), name -> new ArrayList<>())
                            .add(line.substring(space + 1));
                }
            }
        }

        private static List<Long> numbers(String list) {
            return list.isEmpty()
                    ? List.of()
                    : Stream.of(list.split(",", -1)).map(Long::valueOf).toList();
        }

        /** {@return all values of a repeated field} */
        List<String> all(String name) {
            return values.getOrDefault(name, List.of());
        }

        String text(String name) {
            return values.containsKey(name) ? all(name).get(0) : "";
        }

        long number(String name) {
            return values.containsKey(name) ? Long.parseLong(text(name)) : 0;
        }

        boolean flag(String name) {
            return text(name).equals("true");
        }

        List<Integer> nodes(String name) {
            return integers(text(name));
        }

        static List<Integer> integers(String list) {
            return numbers(list).stream().map(Long::intValue).toList();
        }
    }
}
