package dev.multipaxos.testkit.sim;

import java.util.Arrays;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Lists the fields that {@link LeakCheck} would count, but that may be non-empty or non-zero in an idle node. */
final class LeakCheckExclusions {

    private static final String FIELDS = """
            # what the log and the files hold
            core.Members earlier
            runtime.replication.snapshot.JournalHold marks
            runtime.replication.snapshot.JournalTrim snapshotBytes
            storage.format.SlotIndex segments groups
            storage.format.BoundsTracker groups starts
            storage.verify.DirectoryCheck knownSnapshots reported
            storage.verify.Scrubber round
            storage.journal.JournalReader files skipped
            storage.snapshot.FileSnapshots all
            storage.snapshot.FileSnapshots$Stored fileBytes
            # settings, threads, timers, and resources that are kept for reuse
            PaxosNode$Builder listeners
            runtime.calls.ClientOutcomes spares
            runtime.calls.GroupServices services
            runtime.calls.PendingProposals ports
            runtime.base.loop.Deadlines activeTasks pending
            runtime.base.loop.Mailbox draining
            runtime.node.NodeThreads applications jobs
            storage.directory.SegmentPreallocator ready
            storage.directory.SpaceGauge warnBytes stopBytes segmentBytes
            storage.journal.Batch chunks
            storage.journal.Trimmer keepBytes
            transport.netty.client.Callbacks createdThreads
            transport.netty.io.EventLoops started
            # fitness, which keeps measurements and the last report of each peer
            runtime.cluster.leadership.FitnessReports received
            runtime.cluster.leadership.LagTracker marks
            runtime.cluster.leadership.LinkDrain links drainedPeers
            runtime.cluster.leadership.MachineMonitor links peers
            runtime.cluster.leadership.SlowdownDetector findings peerLags lastApplies
            # flow control, which keeps a fixed amount of state for each peer
            runtime.replication.peer.FlowControl followers
            runtime.replication.peer.FollowerFlow responseBytes
            runtime.replication.peer.PeerLinks links
            runtime.replication.peer.VoteReports links
            runtime.replication.peer.SendWindow marks windowBytes
            # measurements, predicted sizes and cumulative counters
            runtime.calls.CommandCosts averages
            runtime.calls.MemberPort roomBytes
            runtime.services.feed.PageSize bytes
            runtime.replication.journal.SyncLatency bytes
            runtime.base.monitoring.HealthLog seenSinceNanos
            sender.KeepAliveSchedule acknowledgedBytes resultBytes seenBytes
            sender.ResponseWindow recentBytes suspectedBytes
            transport.netty.io.WriteQueue lastTurnBytes
            # known peers and the state that they reported
            core.Configuration sets
            runtime.calls.Forwarder senders
            runtime.calls.bridge.ServiceRequestHandler disconnections
            runtime.calls.RemoteClients publishedMembers
            runtime.replication.journal.JournalMetadata pinned
            runtime.cluster.startup.DiscoveryResponder membersSeenNanos
            runtime.cluster.startup.SeedCheck foreign seeds
            runtime.cluster.membership.SeedSearch seeds
            runtime.replication.peer.AddressBook contacts connectedAddresses members
            runtime.replication.peer.BootstrapBarrier silent
            runtime.replication.peer.Handshake lagging storages
            runtime.replication.peer.PeerGate connected
            runtime.replication.peer.FeatureLevelUpgrade features others
            runtime.replication.snapshot.SnapshotReceiver avoided offers
            transport.netty.server.InboundConnections open peers
            transport.netty.server.MemberAddresses addresses
            transport.netty.io.EventLoops dialled
            transport.netty.io.Resolver connected
            transport.netty.NettyTransport peers
            transport.netty.client.Servers avoidedUntilNanos known members reported seeds
            transport.netty.client.ForeignServers configured
            transport.netty.client.connect.Reachability gateways histories
            # recent joins, which expire or have a fixed limit
            runtime.cluster.membership.IdAssigner assigned
            runtime.cluster.membership.JoinHistory joins members nonMembers waiting
            runtime.cluster.membership.MemberChanges beingAdded
            # data that offline or lagging members may still request
            core.ReplicatedLog bytes
            runtime.replication.snapshot.SnapshotSender awaiting sendings
            runtime.state.divergence.DivergenceDetector reportedNanos rounds
            runtime.state.divergence.DivergenceDetector$Round digests
            runtime.state.divergence.HistoryCheck latest requests
            # the history of the change feed, whose bound GroupMetadataTest checks
            runtime.state.metadata.SkippedCommands ranges
            runtime.state.metadata.OpenCursor lagBytes
            # the lock table, whose size is bounded, and the ages of its renewals
            runtime.state.locks.MemoryRecords bytes records
            runtime.state.locks.VersionAges seenNanos
            # sessions, which expire by log time
            runtime.state.execution.Execution resultBytes
            runtime.state.session.Session bytes
            runtime.state.session.Sessions resultBytes
            transport.netty.client.GroupClient sessions
            """;

    /** Each name is a class without the common package prefix, a dot, and a field that the class declares. */
    static final Set<String> NAMES = FIELDS.lines()
            .filter(line -> !line.startsWith("#"))
            .flatMap(LeakCheckExclusions::namesIn)
            .collect(Collectors.toUnmodifiableSet());

    private LeakCheckExclusions() {}

    private static Stream<String> namesIn(String line) {
        String[] words = line.split(" ", -1);
        return Arrays.stream(words, 1, words.length).map(field -> words[0] + "." + field);
    }
}
