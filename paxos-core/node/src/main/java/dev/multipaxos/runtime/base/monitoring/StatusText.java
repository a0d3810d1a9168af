package dev.multipaxos.runtime.base.monitoring;

import static dev.multipaxos.runtime.base.monitoring.StatusFields.integers;
import static dev.multipaxos.runtime.base.monitoring.StatusFields.join;
import static dev.multipaxos.runtime.base.monitoring.StatusFields.numbers;
import static dev.multipaxos.runtime.base.monitoring.StatusFields.words;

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
import dev.multipaxos.spi.ClientConnections;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.EncryptionStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The text encoding of a status that is sent to an operator. Each line holds a name, a space and a value. The parser
 * ignores unknown names and treats a missing value as 0 or empty, so that a member and an operator's tool may run
 * different library versions.
 *
 * <p>One method per type lists the fields, in the order of the text, and serves both for writing and for reading: see
 * {@link StatusFields}. For reading, the method is given a blank status, whose values are ignored.
 */
public final class StatusText {
    private static final NodeStatus BLANK_NODE = NodeStatus.builder().build();

    private static final GroupStatus BLANK_GROUP = new GroupStatus(
            "",
            "",
            GroupStatus.State.OPENING,
            List.of(),
            false,
            0,
            Duration.ZERO,
            0,
            0,
            0,
            Duration.ZERO,
            null,
            0,
            0,
            0);

    private static final HostStatus BLANK_HOST = new HostStatus(
            0,
            List.of(),
            List.of(),
            0,
            0,
            0,
            0,
            0,
            0,
            0,
            0,
            Duration.ZERO,
            List.of(),
            0,
            DiskSpace.PLENTY,
            true,
            null,
            SecurityStatus.NONE,
            BLANK_NODE,
            HostStatus.Backlog.NONE,
            List.of(),
            List.of(),
            List.of());

    private StatusText() {}

    /**
     * {@return the status as text} The failure cause is omitted: only a stopped node has a failure cause, and a stopped
     * node does not respond to requests.
     */
    public static String write(NodeStatus status) {
        StatusFields fields = StatusFields.writer();
        node(fields, status);
        return fields.written();
    }

    /**
     * {@return the status of a host as text} The text begins with the status of the host's catalog, so {@link #read}
     * accepts it too. It has no line per group.
     */
    public static String write(HostStatus status) {
        StatusFields fields = StatusFields.writer();
        host(fields, status, status.affected());
        return fields.written();
    }

    /**
     * {@return the status of a group on a host as text} If the group has failed, only the string form of the exception
     * is included.
     */
    public static String write(GroupStatus status) {
        StatusFields fields = StatusFields.writer();
        group(fields, status);
        return fields.written();
    }

    /**
     * Parses the output of {@link #write(NodeStatus)}.
     *
     * @throws IllegalArgumentException if the text is not a valid status
     */
    public static NodeStatus read(String text) {
        return node(StatusFields.reader(text), BLANK_NODE);
    }

    /**
     * {@return whether a status comes from a host}
     *
     * @throws IllegalArgumentException if the text is not a valid status
     */
    public static boolean isHost(String text) {
        return !StatusFields.reader(text).parsed("groups").isEmpty();
    }

    /**
     * Parses the output of {@link #write(HostStatus)}. Kinds of problems that this library version does not know are
     * omitted.
     *
     * @throws IllegalArgumentException if the text is not a valid status of a host
     */
    public static HostStatus readHost(String text) {
        StatusFields fields = StatusFields.reader(text);
        if (fields.parsed("groups").isEmpty()) {
            throw new IllegalArgumentException("the status does not come from a host");
        }
        List<AffectedGroups> everyReason = Stream.of(NodeHealth.Reason.values())
                .map(reason -> new AffectedGroups(reason, 0, List.of(), ""))
                .toList();
        return host(fields, BLANK_HOST, everyReason);
    }

    /**
     * Parses the output of {@link #write(GroupStatus)}.
     *
     * @throws IllegalArgumentException if the text is not a valid status of a group
     */
    public static GroupStatus readGroup(String text) {
        return group(StatusFields.reader(text), BLANK_GROUP);
    }

    private static NodeStatus node(StatusFields fields, NodeStatus status) {
        NodeStatus.Log log = status.log();
        NodeStatus.Storage storage = status.storage();
        NodeStatus.Load load = status.load();
        NodeStatus.Peers peers = status.peers();
        NodeStatus.Members members = status.membership();
        return NodeStatus.builder()
                .portGaps(fields.texts("portGap", status.portGaps()))
                .bootstrapAllowed(fields.optionalFlag("bootstrapAllowed", status.bootstrapAllowed()))
                .ephemeralStorage(fields.texts("ephemeralStorage", status.ephemeralStorage()))
                .role(fields.constant("role", status.role()))
                .node(fields.integer("node", status.node()))
                .group(fields.integer("group", status.group()))
                .leader(fields.integer("leader", status.leader()))
                .ballot(new Ballot(
                        fields.number("ballotRound", status.ballot().round()),
                        fields.integer("ballotNode", status.ballot().node())))
                .port(fields.integer("port", status.port()))
                .chosenUpTo(fields.number("chosenUpTo", log.chosenUpTo()))
                .knownUpTo(fields.number("knownUpTo", log.knownUpTo()))
                .executedSlot(fields.number("executedSlot", log.executedSlot()))
                .clearedUpTo(fields.number("clearedUpTo", log.clearedUpTo()))
                .waitingBytes(fields.number("waitingBytes", log.waitingBytes()))
                .executing(fields.millis("executingMillis", log.executing()))
                .lag(fields.millis("lagMillis", log.lag()))
                .logTime(fields.time("logTimeMillis", log.time()))
                .rebuilding(fields.flag("rebuilding", log.rebuilding()))
                .commitObstacle(fields.optional("commitObstacle", log.commitObstacle()))
                .divergence(fields.optional("divergence", log.divergence()), fields.flag("outvoted", log.isOutvoted()))
                .cursors(cursors(fields, log.cursors()))
                .workProblems(fields.texts("workProblem", load.workProblems()))
                .snapshotSlot(fields.number("snapshotSlot", status.snapshot().slot()))
                .storageId(fields.number("storageId", storage.id()))
                .bootCount(fields.number("bootCount", storage.bootCount()))
                .durablePosition(fields.number("durablePosition", storage.durablePosition()))
                .writing(fields.millis("writingMillis", storage.writing()))
                .readsPastCache(fields.flag("readsPastCache", storage.readsPastCache()))
                .pendingCalls(fields.integer("pendingCalls", load.pendingCalls()))
                .pendingCallsMax(fields.integer("pendingCallsMax", load.pendingCallsMax()))
                .pendingBytes(fields.number("pendingBytes", load.pendingBytes()))
                .memoryBytes(fields.number("memoryBytes", load.memoryBytes()))
                .memoryBytesMax(fields.number("memoryBytesMax", load.memoryBytesMax()))
                .sessions(fields.integer("sessions", load.sessions()))
                .framesDropped(fields.number("framesDropped", load.framesDropped()))
                .clientConnections(new ClientConnections(
                        fields.integer(
                                "clientConnections", load.clientConnections().open()),
                        fields.integer(
                                "clientConnectionsMax", load.clientConnections().limit())))
                .version(fields.integer("version", members.version()))
                .ownVersion(fields.integer("ownVersion", members.ownVersion()))
                .valueBytes(fields.integer("valueBytes", members.valueBytes()))
                .cluster(fields.text("cluster", members.cluster()))
                .addresses(fields.map("address", members.addresses(), text -> text, text -> text))
                .origin(fields.text("origin", members.origin()))
                .joining(fields.optional("joining", members.joining()))
                .unlisted(integers(fields.optional("unlisted", join(members.unlisted()))))
                .snapshotTime(snapshotTime(fields, status.snapshot().time()))
                .disk(new DiskSpace(
                        fields.constant("diskLevel", storage.disk().level()),
                        fields.number("diskUsableBytes", storage.disk().usableBytes()),
                        fields.text("diskReason", storage.disk().reason())))
                .stores(stores(fields, storage.stores()))
                .storeFullReason(fields.text("storeFullReason", storage.storeFullReason()))
                .storeBlockers(fields.texts("storeBlocker", storage.storeBlockers()))
                .trimObstacle(fields.text("trimObstacle", storage.trimObstacle()))
                .damaged(fields.flag("damaged", storage.damaged()))
                .missingMarker(fields.optional("missingMarker", storage.missingMarker()))
                .connected(fields.ids("connected", peers.connected()))
                .roundTrips(nanos(fields, "roundTripNanos", peers.roundTrips()))
                .lags(nanos(fields, "peerLagNanos", peers.lags()))
                .slowdowns(slowdowns(fields, peers.slowdowns()))
                .members(fields.ids("members", members.members()), fields.flag("settled", members.isSettled()))
                .awaitedFounders(fields.ids("awaitedFounders", members.awaitedFounders()))
                .quorums(fields.integer("phase1", members.phase1()), fields.integer("phase2", members.phase2()))
                .zones(fields.map("zone", members.zones(), text -> text, text -> text))
                .security(security(fields, status.security()))
                .transfers(transfers(fields, status.snapshot().transfers()))
                .build();
    }

    /** The fields of the affected groups are named after their reason, so {@code reasons} selects those fields. */
    private static HostStatus host(StatusFields fields, HostStatus status, List<AffectedGroups> reasons) {
        NodeStatus catalog = node(fields, status.catalog());
        int groups = fields.integer("groups", status.groups());
        int leading = fields.integer("leading", status.leading());
        int resting = fields.integer("resting", status.resting());
        int opening = fields.integer("opening", status.opening());
        int stopped = fields.integer("stopped", status.stopped());
        int moving = fields.integer("moving", status.moving());
        int leaderless = fields.integer("leaderless", status.leaderless());
        Duration leaderlessFor = fields.millis("leaderlessMillis", status.leaderlessFor());
        List<String> hanging = fields.texts("hanging", status.hanging());
        HostStatus.Backlog backlog = new HostStatus.Backlog(
                fields.number("backlogSlots", status.backlog().slots()),
                fields.number("backlogBytes", status.backlog().bytes()),
                fields.millis("backlogMillis", status.backlog().longest()));
        List<AffectedGroups> affected = new ArrayList<>();
        for (AffectedGroups some : reasons) {
            affected.add(new AffectedGroups(
                    some.reason(),
                    fields.integer(some.reason() + ".count", some.count()),
                    fields.texts(some.reason() + ".name", some.names()),
                    fields.text(some.reason() + ".example", some.example())));
        }
        List<String> placementProblems = fields.texts("placementProblem", status.placementProblems());
        List<ReplicaSet> replicaSets = replicaSets(fields, status.replicaSets());
        return new HostStatus(
                catalog.node(),
                catalog.membership().members(),
                catalog.peers().connected(),
                catalog.leader(),
                groups,
                leading,
                resting,
                opening,
                stopped,
                moving,
                leaderless,
                leaderlessFor,
                hanging,
                catalog.load().pendingCalls(),
                catalog.storage().disk(),
                catalog.role() != NodeStatus.Role.STOPPED,
                null,
                catalog.security(),
                catalog,
                backlog,
                affected.stream().filter(some -> some.count() > 0).toList(),
                replicaSets,
                placementProblems);
    }

    private static GroupStatus group(StatusFields fields, GroupStatus status) {
        return new GroupStatus(
                fields.text("name", status.name()),
                fields.text("type", status.type()),
                fields.constant("state", status.state()),
                fields.ids("hosts", status.hosts()),
                fields.flag("moving", status.moving()),
                fields.integer("leader", status.leader()),
                Duration.ofNanos(
                        fields.number("leaderlessNanos", status.leaderless().toNanos())),
                fields.number("chosenUpTo", status.chosenUpTo()),
                fields.number("behindSlots", status.behindSlots()),
                fields.number("slotsPerSecond", status.slotsPerSecond()),
                fields.millis("executingMillis", status.executing()),
                failure(fields, status.failure()),
                fields.integer("replicas", status.replicas()),
                fields.integer("wantedReplicas", status.wantedReplicas()),
                fields.number("term", status.term()));
    }

    private static SecurityStatus security(StatusFields fields, SecurityStatus status) {
        EncryptionStatus encryption = status.encryption();
        Instant checkedAt = fields.time("checkedAtMillis", status.checkedAt());
        return new SecurityStatus(
                new CertificateStatus(
                        certificates(fields, status.tls().certificates()),
                        fields.text("certificateProblem", status.tls().problem())),
                new EncryptionStatus(
                        fields.text("currentKey", encryption.currentKey()),
                        fields.integer("unencryptedFiles", encryption.unencryptedFiles()),
                        fields.integer("oldKeyFiles", encryption.oldKeyFiles()),
                        fields.texts("neededKey", encryption.neededKeys()),
                        fields.text("keyProblem", encryption.problem())),
                checkedAt);
    }

    private static @Nullable Instant snapshotTime(StatusFields fields, @Nullable Instant time) {
        long millis = fields.number("snapshotTimeMillis", time == null ? 0 : time.toEpochMilli());
        return millis == 0 ? null : Instant.ofEpochMilli(millis);
    }

    private static @Nullable Throwable failure(StatusFields fields, @Nullable Throwable failure) {
        String text = fields.text("failure", Objects.requireNonNullElse(failure, ""));
        return text.isEmpty() ? null : new RemoteFailure(text);
    }

    private static Map<Integer, Duration> nanos(StatusFields fields, String name, Map<Integer, Duration> times) {
        return fields.map(name, times, Duration::toNanos, nanos -> Duration.ofNanos(Long.parseLong(nanos)));
    }

    private static List<CursorStatus> cursors(StatusFields fields, List<CursorStatus> cursors) {
        Stream<String> lines = cursors.stream()
                .map(one -> join(List.of(one.lagSlots(), one.lagBytes(), one.retainedBytesMax())) + " "
                        + one.isOverLimit() + " " + one.name());
        return fields.list("cursor", lines, line -> {
            String[] words = words(line, 3);
            long[] figures = numbers(words[0], 3);
            return new CursorStatus(words[2], figures[0], figures[1], figures[2], Boolean.parseBoolean(words[1]));
        });
    }

    private static List<SnapshotTransfer> transfers(StatusFields fields, List<SnapshotTransfer> transfers) {
        Stream<String> lines = transfers.stream()
                .map(one -> join(List.of(one.from(), one.to(), one.slot(), one.bytes(), one.totalBytes())));
        return fields.list("transfer", lines, line -> {
            long[] all = numbers(line, 5);
            return new SnapshotTransfer((int) all[0], (int) all[1], all[2], all[3], all[4]);
        });
    }

    private static List<Certificate> certificates(StatusFields fields, List<Certificate> certificates) {
        Stream<String> lines =
                certificates.stream().map(one -> one.notBeforeMillis() + " " + one.notAfterMillis() + " " + one.name());
        return fields.list("certificate", lines, line -> {
            String[] words = words(line, 3);
            return new Certificate(words[2], Long.parseLong(words[0]), Long.parseLong(words[1]));
        });
    }

    private static List<ReplicaSet> replicaSets(StatusFields fields, List<ReplicaSet> sets) {
        Stream<String> lines = sets.stream()
                .map(one -> join(one.hosts()) + " " + join(List.of(one.groups(), one.unavailable(), one.moving())));
        return fields.list("replicaSet", lines, line -> {
            String[] words = words(line, 2);
            long[] counts = numbers(words[1], 3);
            return new ReplicaSet(integers(words[0]), (int) counts[0], (int) counts[1], (int) counts[2]);
        });
    }

    /** Omits the causes that this library version does not know. */
    private static List<Slowdown> slowdowns(StatusFields fields, List<Slowdown> slowdowns) {
        Stream<String> lines = slowdowns.stream().map(one -> one.member() + " " + one.cause() + " " + one.detail());
        return fields.list("slowdown", lines, line -> words(line, 3)).stream()
                .flatMap(words -> Stream.of(Slowdown.Cause.values())
                        .filter(cause -> cause.name().equals(words[1]))
                        .map(cause -> new Slowdown(Integer.parseInt(words[0]), cause, words[2])))
                .toList();
    }

    /** Each store has two lines, because both its directory and the reason for its disk level may contain spaces. */
    private static List<StoreStatus> stores(StatusFields fields, List<StoreStatus> stores) {
        for (StoreStatus store : stores) {
            DiskSpace disk = store.disk();
            fields.text("store", store.declaredEncrypted() + " " + store.directory());
            fields.text("storeDisk", disk.level() + " " + disk.usableBytes() + " " + disk.reason());
        }
        List<String> lines = fields.parsed("store");
        List<String> disks = fields.parsed("storeDisk");
        List<StoreStatus> parsed = new ArrayList<>();
        for (int i = 0; i < Math.min(lines.size(), disks.size()); i++) {
            String[] store = words(lines.get(i), 2);
            String[] disk = words(disks.get(i), 3);
            parsed.add(new StoreStatus(
                    store[1],
                    new DiskSpace(DiskSpace.Level.valueOf(disk[0]), Long.parseLong(disk[1]), disk[2]),
                    Boolean.parseBoolean(store[0])));
        }
        return parsed;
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
}
