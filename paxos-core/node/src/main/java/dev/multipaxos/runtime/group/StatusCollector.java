package dev.multipaxos.runtime.group;

import dev.multipaxos.NodeStatus;
import dev.multipaxos.NodeStatus.Role;
import dev.multipaxos.NodeStatusBuilder;
import dev.multipaxos.SecurityStatus;
import dev.multipaxos.StoreReporter;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.Voter;
import dev.multipaxos.runtime.base.config.GroupConfig;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.base.loop.StopReason;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.cluster.leadership.Leadership;
import dev.multipaxos.runtime.cluster.leadership.SlowdownDetector;
import dev.multipaxos.runtime.cluster.startup.StartCheck;
import dev.multipaxos.runtime.group.environment.Environment;
import dev.multipaxos.runtime.replication.peer.NodeIdentity;
import dev.multipaxos.runtime.replication.snapshot.Snapshots;
import dev.multipaxos.runtime.state.divergence.Disagreement;
import dev.multipaxos.runtime.state.store.StoreFileCheck;
import dev.multipaxos.runtime.state.store.StoreMonitor;
import dev.multipaxos.work.WorkProblems;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Builds the status of one member from what its components have published. Thread-safe, except where stated. */
final class StatusCollector {

    private final GroupRuntime<?, ?> member;
    private final GroupAssembly assembly;
    private final GroupConfig<?, ?> settings;
    private final Environment environment;
    private final TimeSource time;
    private final @Nullable StoreMonitor stores; // null for a hosted group, because its host monitors all stores
    private volatile List<String> portGaps = List.of(); // stays empty for a hosted group; the catalog has the host's
    private volatile StartCheck.Warnings warnings = StartCheck.Warnings.NONE; // likewise

    StatusCollector(GroupRuntime<?, ?> member, GroupConfig<?, ?> settings, Environment environment, TimeSource time) {
        this.member = member;
        this.assembly = member.assembly();
        this.settings = settings;
        this.environment = environment;
        this.time = time;
        this.stores = environment.isHosted()
                ? null
                : new StoreMonitor(settings.storage(), member.callbacks()::execute, time::nanoTime);
    }

    /** Calls must not overlap. */
    void addPortGaps(List<String> gaps) {
        List<String> all = new ArrayList<>(portGaps);
        all.addAll(gaps);
        portGaps = List.copyOf(all);
    }

    void warnOf(StartCheck.Warnings found) {
        warnings = found;
    }

    NodeStatus collect() {
        Leadership.View view = assembly.leadership().view();
        StopReason why = member.stopReason();
        NodeIdentity identity = assembly.identity();
        Snapshots.View snapshot = assembly.snapshots().view();
        long executed = assembly.apply().shownUpTo();
        Register members = assembly.execution().members().now();
        long chosen = Math.max(view.chosenUpTo(), executed); // the published state dates from the last tick
        boolean runsAsNode = why == null && !environment.isHosted();
        SlowdownDetector.View slow = runsAsNode ? assembly.slowdowns().view() : SlowdownDetector.View.NONE;
        boolean lags = why == null && executed < view.knownUpTo();
        NodeStatusBuilder status = NodeStatus.builder()
                .portGaps(portGaps)
                .bootstrapAllowed(warnings.bootstrapAllowed())
                .ephemeralStorage(warnings.ephemeralStorage());
        if (stores != null && settings.stateMachine() instanceof StoreReporter reporter) {
            stores.addTo(status, List.of(List.of(reporter)));
        }
        String missingMarker = why == null ? member.marker().missing(member.callbacks()::execute) : "";
        StoreFileCheck storeFiles = member.storeFiles();
        WorkProblems workProblems = member.workProblems();
        RequestBudget requestBudget = environment.requestBudget();
        boolean isStoreDamaged = why == null && storeFiles != null && storeFiles.pollDamaged();
        Disagreement disagreement = member.disagreement();
        return status.node(settings.node())
                .group(settings.group())
                .role(why == null ? view.role() : Role.STOPPED)
                .leader(why == null ? view.leader() : 0)
                .ballot(view.promised())
                .chosenUpTo(chosen)
                .knownUpTo(Math.max(view.knownUpTo(), chosen))
                .executedSlot(executed)
                .clearedUpTo(view.clearedUpTo())
                .waitingBytes(assembly.apply().backlogBytes())
                .executing(why == null ? assembly.loop().executing() : Duration.ZERO)
                .lag(Duration.ofNanos(lags ? assembly.fitnessReports().lagNanos() : 0))
                .logTime(Instant.ofEpochMilli(assembly.execution().logTimeMillis()))
                .rebuilding(why == null && member.lacksData())
                .damaged(
                        (why == null && assembly.snapshots().isDamaged()) || isStoreDamaged || !missingMarker.isEmpty())
                .missingMarker(missingMarker)
                .commitObstacle(why == null ? member.commitObstacle(view.leader(), any -> true) : "")
                .divergence(disagreement.text(), disagreement.isOutvoted())
                .cursors(member.cursors())
                .workProblems(workProblems == null ? List.of() : workProblems.describe())
                .snapshotSlot(snapshot.slot())
                .snapshotTime(snapshot.slot() == 0 ? null : Instant.ofEpochMilli(snapshot.writtenMillis()))
                .durablePosition(assembly.storage().writer().position())
                .disk(assembly.storage().writer().space())
                .trimObstacle(member.trimObstacle(
                        assembly.storage().writer().position(),
                        assembly.storage().writer().space()))
                .writing(Duration.ofNanos(assembly.storage().writingNanos()))
                .readsPastCache(settings.storage().readsPastCache())
                .pendingCalls(requestBudget.count())
                .pendingCallsMax(settings.limits().pendingCalls())
                .pendingBytes(requestBudget.bytes())
                .memoryBytes(memoryBytes())
                .memoryBytesMax(settings.limits().memoryBytes())
                .sessions(assembly.execution().sessionCount())
                .transfers(assembly.transfers().view())
                .connected(assembly.network().reachable())
                .roundTrips(why == null ? roundTrips() : Map.of())
                .lags(slow.lags())
                .slowdowns(slow.slowdowns())
                .framesDropped(assembly.mailbox().dropped() + assembly.loop().framesRefused())
                .clientConnections(settings.transport().clientConnections())
                .port(environment.port())
                .storageId(identity.storageId())
                .bootCount(identity.bootCount())
                .members(List.copyOf(members.members().nodes()), members.isSettled())
                .cluster(assembly.clusterName())
                .addresses(addresses())
                .zones(zones(members.members()))
                .quorums(
                        members.members().quorums().phase1(),
                        members.members().quorums().phase2())
                .security(new SecurityStatus(
                        settings.transport().certificateStatus(),
                        settings.storage().encryption(),
                        Instant.ofEpochMilli(time.currentTimeMillis())))
                .awaitedFounders(why == null ? assembly.bootstrapBarrier().awaited() : List.of())
                .version(assembly.execution().levels().now().version())
                .ownVersion(settings.version())
                .joining(why == null ? joining() : "")
                .unlisted(runsAsNode ? assembly.automaticMembership().unlisted() : List.of())
                .valueBytes(assembly.valueBytesMax())
                .origin(
                        identity.bootstrapConfig().origin() == null
                                ? ""
                                : identity.bootstrapConfig().origin().text())
                .failure(why == null ? null : why.cause())
                .build();
    }

    private String joining() {
        String copying = assembly.backfill().progress();
        return copying.isEmpty() && !environment.isHosted()
                ? assembly.automaticMembership().joining()
                : copying;
    }

    private Map<Integer, String> addresses() {
        Map<Integer, String> addresses =
                new HashMap<>(assembly.network().addresses().members());
        String own = assembly.identity().contact().address();
        if (!own.isEmpty()) {
            addresses.put(settings.node(), own);
        }
        return addresses;
    }

    private Map<Integer, Duration> roundTrips() {
        Map<Integer, Duration> roundTrips = new HashMap<>();
        for (int peer : assembly.network().connected()) {
            long nanos = assembly.network().links().roundTripNanos(peer);
            if (nanos > 0) {
                roundTrips.put(peer, Duration.ofNanos(nanos));
            }
        }
        return roundTrips;
    }

    private static Map<Integer, String> zones(Configuration members) {
        return members.hasZones()
                ? members.voters().stream().collect(Collectors.toMap(Voter::node, Voter::zone))
                : Map.of();
    }

    /** Returns the total memory use that counts against {@link dev.multipaxos.Limits#memoryBytes}. */
    private long memoryBytes() {
        return environment.requestBudget().bytes()
                + assembly.mailbox().bytes()
                + assembly.leadership().view().logBytes()
                + assembly.execution().resultBytes();
    }
}
