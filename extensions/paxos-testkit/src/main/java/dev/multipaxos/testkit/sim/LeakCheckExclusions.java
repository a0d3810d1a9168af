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
            runtime.snapshot.JournalHold marks
            runtime.snapshot.JournalTrim snapshotBytes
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
            runtime.loop.Deadlines activeTasks pending
            runtime.loop.Mailbox draining
            runtime.node.NodeThreads applications jobs
            storage.directory.SegmentPreallocator ready
            storage.directory.SpaceGauge warnBytes stopBytes segmentBytes
            storage.journal.Batch chunks
            storage.journal.Trimmer keepBytes
            transport.netty.client.Callbacks createdThreads
            transport.netty.io.EventLoops started
            # fitness, which keeps measurements and the last report of each peer
            runtime.leadership.FitnessReports received
            runtime.leadership.LagTracker marks
            runtime.leadership.LinkDrain links drainedPeers
            runtime.leadership.MachineMonitor links peers
            runtime.leadership.SlowdownDetector findings peerLags lastApplies
            # flow control, which keeps a fixed amount of state for each peer
            runtime.peer.FlowControl followers
            runtime.peer.FollowerFlow responseBytes
            runtime.peer.PeerLinks links
            runtime.peer.VoteReports links
            runtime.peer.SendWindow marks windowBytes
            # measurements, predicted sizes and cumulative counters
            runtime.calls.CommandCosts averages
            runtime.calls.MemberPort roomBytes
            runtime.feed.PageSize bytes
            runtime.journal.SyncLatency bytes
            runtime.monitoring.HealthLog seenSinceNanos
            sender.KeepAliveSchedule acknowledgedBytes resultBytes seenBytes
            sender.ResponseWindow recentBytes suspectedBytes
            transport.netty.io.WriteQueue lastTurnBytes
            # known peers and the state that they reported
            core.Configuration sets
            runtime.calls.Forwarder senders
            runtime.service.ServiceRequestHandler disconnections
            runtime.calls.ClientService publishedMembers
            runtime.journal.JournalMetadata pinned
            runtime.startup.DiscoveryResponder membersSeenNanos
            runtime.startup.SeedCheck foreign seeds
            runtime.membership.SeedSearch seeds
            runtime.peer.AddressBook contacts connectedAddresses members
            runtime.peer.BootstrapBarrier silent
            runtime.peer.Handshake lagging storages
            runtime.peer.PeerGate connected
            runtime.peer.FeatureLevelUpgrade features others
            runtime.snapshot.SnapshotReceiver avoided offers
            transport.netty.server.InboundConnections open peers
            transport.netty.server.MemberAddresses addresses
            transport.netty.io.EventLoops dialled
            transport.netty.io.Resolver connected
            transport.netty.NettyTransport peers
            transport.netty.client.Servers avoidedUntilNanos known members reported seeds
            transport.netty.client.ForeignServers configured
            transport.netty.client.connect.Reachability gateways histories
            # recent joins, which expire or have a fixed limit
            runtime.membership.IdAssigner assigned
            runtime.membership.JoinHistory joins members nonMembers waiting
            runtime.membership.MemberChanges beingAdded
            # data that offline or lagging members may still request
            core.ReplicatedLog bytes
            runtime.snapshot.SnapshotSender awaiting sendings
            runtime.divergence.DivergenceDetector reportedNanos rounds
            runtime.divergence.DivergenceDetector$Round digests
            runtime.divergence.HistoryCheck latest requests
            # the history of the change feed, whose bound GroupMetadataTest checks
            runtime.metadata.SkippedCommands ranges
            runtime.metadata.OpenCursor lagBytes
            # the lock table, whose size is bounded, and the ages of its renewals
            runtime.locks.MemoryRecords bytes records
            runtime.locks.VersionAges seenNanos
            # sessions, which expire by log time
            runtime.execution.Execution resultBytes
            runtime.session.Session bytes
            runtime.session.Sessions resultBytes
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
