package dev.multipaxos.testkit.sim;

import java.util.Arrays;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The fields of the library that may be non-zero or non-empty in an idle node, and that {@link Leftovers} therefore
 * ignores. Times and log positions never return to zero, so fields with such a name suffix need not be listed.
 */
final class Lasting {

    private static final Set<String> ENDINGS = Set.of("Nanos", "Millis", "Until", "UpTo", "Slot", "Position", "Id");

    private static final String FIELDS = """
            # positions and progress in the log and in the journal
            core.Compaction owedFrom
            core.Learner executed handedOut
            core.Proposer resendBelow slotIn
            core.ReadBarrier begun
            core.Members *
            core.Recovery complete covered told top unknown
            runtime.EventLoop executedTold
            runtime.Standstill executed
            runtime.execution.Applier executed installed
            runtime.journal.JournalWriter appended durable position restatedFrom
            runtime.loop.Driver appended durable syncing
            runtime.session.Sessions lastPlace slot
            runtime.snapshot.JournalHold lowest marks
            runtime.snapshot.JournalTrim counting damagedEnd snapshotBytes stored
            runtime.snapshot.SnapshotReceiver executed
            runtime.snapshot.SnapshotRetry offered
            session.ClientSession floor id next
            storage.GroupIndex *
            storage.Journal *
            storage.GroupMarks *
            storage.SlotIndex *
            storage.Trimmer keepBytes
            # threads, sizes, and resources that are kept for reuse
            PaxosNode$Builder *
            runtime.NodeThreads applications jobs
            transport.netty.Callbacks made
            transport.netty.EventLoops started
            transport.netty.FrameDecoder bodyBytesMax
            transport.netty.NettyTransport frameBytesMax
            transport.netty.WriteQueue lastTurnBytes
            runtime.calls.ClientOutcomes lastSession spares
            storage.Batch chunks
            storage.FileSnapshots all
            storage.JournalReader files
            storage.Reserve size smallFileBytes
            storage.SpaceGauge *
            storage.Spares *
            # the scrubber, which reads the disk continuously
            storage.Scrubber *
            storage.SegmentScan *
            storage.SegmentScrub *
            storage.SnapshotScrub *
            storage.Window *
            # failures since the last success
            runtime.calls.PendingProposals openings
            runtime.snapshot.Repair failures pause
            runtime.snapshot.SnapshotReceiver failures
            runtime.snapshot.SnapshotRetry failures
            transport.netty.Complaints said unsaid
            transport.netty.PeerLink failures
            # clocks and countdowns
            core.Compaction countdown
            core.Election *
            core.Fetch *
            core.Lease grantMax grantee now
            runtime.journal.Standing leaseNanosMax
            runtime.calls.PendingProposals earliestDeadline
            core.QuorumReads begun
            runtime.calls.ClientOutcomes answeredUpTo slot
            runtime.calls.Confirmed askedNanos ever slot
            runtime.calls.PendingReads lastToken
            runtime.calls.ProposalOutcomes answeredUpTo slot
            runtime.journal.DiskPace *
            runtime.loop.StampClock *
            runtime.loop.OutageDetector *
            runtime.loop.SessionGrace outageEndNanos pending
            runtime.snapshot.Throttle room
            # known peers and the state that they reported
            core.Configuration sets
            runtime.Leadership leader
            runtime.MemberFrames sender
            runtime.NodeRuntime port
            runtime.calls.ClientQueries members
            runtime.calls.ClientService members told
            runtime.journal.Standing installed pinned
            runtime.MembersWatch *
            runtime.NodeRuntime changes
            runtime.Preference *
            runtime.SeedCheck foreign seeds soleMemberTop
            runtime.SeedSearch left seeds turn
            runtime.journal.Standing contacts
            runtime.peer.AddressBook *
            runtime.peer.FoundingWait agreed silent
            runtime.peer.Handshake lagging storages
            runtime.peer.KnownStorage *
            runtime.peer.PeerGate connected
            runtime.peer.Raising others
            runtime.snapshot.SnapshotReceiver avoided offers
            runtime.snapshot.SnapshotSender lastServed
            transport.netty.Accepted lastClient open peers
            transport.netty.Connection silentIntervals waitingProgress
            transport.netty.NettyTransport peers
            transport.netty.ServerLink cluster node
            transport.netty.Servers known leadersInTurn seeds troubles turn
            # cumulative counters
            runtime.calls.Callbacks taken
            transport.netty.Callbacks taken
            transport.netty.CommandCalls openingFrame
            runtime.MemberFrames refused
            runtime.KeyRotationRequests token
            runtime.snapshot.SnapshotJob writes
            runtime.loop.Mailbox draining dropped shares
            runtime.loop.Mailbox$Share draining
            runtime.execution.Applier waitingMax
            # data that offline or lagging members may still request
            core.ReplicatedLog *
            runtime.snapshot.SnapshotSender sendings
            runtime.snapshot.SnapshotSender$Sending sent
            runtime.copies.Copies agreed rounds
            runtime.copies.Copies$Round *
            # the current digest interval of the log
            runtime.execution.Intervals *
            # sessions, which expire by log time
            runtime.execution.Execution answerBytes sessionCount
            runtime.session.Session *
            runtime.session.Sessions answerBytes
            runtime.session.SessionsByUse places size
            """;

    private static final Set<String> NAMES = FIELDS.lines()
            .filter(line -> !line.startsWith("#"))
            .flatMap(Lasting::namesIn)
            .collect(Collectors.toSet());

    private Lasting() {}

    private static Stream<String> namesIn(String line) {
        String[] words = line.split(" ", -1);
        return Arrays.stream(words, 1, words.length).map(field -> words[0] + " " + field);
    }

    /**
     * Returns whether a field may be non-zero or non-empty in an idle node.
     *
     * @param type the name of the declaring class, without the common package prefix
     * @param field the name of the field
     */
    static boolean may(String type, String field) {
        return ENDINGS.stream().anyMatch(field::endsWith)
                || NAMES.contains(type + " " + field)
                || NAMES.contains(type + " *");
    }
}
