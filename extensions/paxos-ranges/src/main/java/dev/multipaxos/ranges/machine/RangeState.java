package dev.multipaxos.ranges.machine;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import dev.multipaxos.Snapshot;
import dev.multipaxos.ranges.proto.RangesProto.Arrival;
import dev.multipaxos.ranges.proto.RangesProto.Claim;
import dev.multipaxos.ranges.proto.RangesProto.Decision;
import dev.multipaxos.ranges.proto.RangesProto.Held;
import dev.multipaxos.ranges.proto.RangesProto.Owned;
import dev.multipaxos.ranges.proto.RangesProto.Part;
import dev.multipaxos.ranges.proto.RangesProto.Pin;
import dev.multipaxos.ranges.proto.RangesProto.RangeHead;
import dev.multipaxos.ranges.proto.RangesProto.Transfer;
import dev.multipaxos.ranges.proto.RangesProto.Version;
import dev.multipaxos.ranges.wire.Messages;
import dev.multipaxos.ranges.wire.Span;
import java.io.IOException;
import java.io.InputStream;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** The state of one replica of a range. Owned by the apply thread. */
final class RangeState {

    /** How long a version remains readable after it is overwritten. */
    private static final long KEPT_MICROS = 60_000_000;

    /**
     * If the range's clock advances by more than this at once, the advance counts as a jump. A jump does not make old
     * versions expire.
     */
    private static final long JUMP_MICROS = 15_000_000;

    /** The size of overwritten versions that a range keeps while the heap of one of its hosts is full. */
    private static final long HIDDEN_BYTES_IF_FULL = 1 << 20;

    /**
     * The maximum size of the old versions that one command garbage-collects. It is limited because a replica on disk
     * must read those versions.
     */
    private static final long COLLECTED_BYTES_MAX = 4 << 20;

    private static final long STEP_MICROS_MIN = 100_000;
    private static final long STEP_MICROS_MAX = 1_000_000;
    private static final int DIGESTED_MAX = 2_000;
    private static final int DIGESTED_BYTES_MAX = 4 << 20;

    final Versions versions;
    final Claims claims = new Claims();
    final PreparedTransactions preparedTransactions = new PreparedTransactions();
    final RecentWrites recent = new RecentWrites();

    /** The commits that this range coordinated, kept until all other participants have finished them. */
    final Map<Long, Decision> decided = new TreeMap<>();

    /** The highest timestamp assigned or observed. It never decreases. */
    long clock;

    int format = Messages.FORMAT;

    /** The clock value after its last jump. */
    private long jumpedTo;

    // The clock and the log time when followLog last advanced the clock by a step.
    private long markedClock;
    private long markedLogTime;

    /** The keys that this range serves. */
    Span span;

    // A transfer of keys is either outgoing (giving) or incoming (taking). At most one transfer is in progress, and its
    // id is greater than lastTransfer.
    long lastTransfer;

    @Nullable
    Transfer giving;

    @Nullable
    Arrival taking;

    /** The clock value at which this range stopped serving the keys of the outgoing transfer; empty until then. */
    OptionalLong sealedAt = OptionalLong.empty();

    /**
     * After an outgoing transfer, this range deletes the transferred keys in order. The deletion has reached this key.
     * The field only avoids scanning the deleted keys again, so its value may differ between members.
     */
    @Nullable
    ByteString droppedBelow;

    RangeState(Span span, Versions versions) {
        this.versions = versions;
        this.span = span;
    }

    void advanceClock(long timestamp) {
        if (format >= Messages.FORMAT_2 && timestamp - clock > JUMP_MICROS) {
            jumpedTo = timestamp;
        }
        clock = Math.max(clock, timestamp);
    }

    /**
     * Advances the clock to log time. A clock that is already ahead of log time keeps advancing, but 10% slower than
     * log time. The clock must not stop, because prepared transactions must still expire and versions must still age.
     * While it is ahead, the clock advances in steps. A step has a minimum size, so that rounding log time to
     * milliseconds has no noticeable effect. A step also has a maximum size, so that the clock does not follow a jump
     * of log time.
     */
    void followLog(long logTime) {
        advanceClock(logTime);
        if (logTime - markedLogTime >= STEP_MICROS_MIN) {
            advanceClock(markedClock + Math.min(logTime - markedLogTime, STEP_MICROS_MAX) * 9 / 10);
            markedClock = clock;
            markedLogTime = logTime;
        }
    }

    /** {@return the lowest timestamp that can still be read} */
    long horizon() {
        return versions.completeFrom();
    }

    /**
     * {@return the timestamp up to which a span is final} Every new version in the span will have a higher timestamp
     * (rule R1 in {@code docs/internals/ranges.md}).
     */
    long safeTimestamp(Span keys) {
        Held writer = preparedTransactions.writer(keys);
        return writer == null ? clock : writer.getTimestamp() - 1;
    }

    boolean isTransferring() {
        return giving != null || taking != null;
    }

    void write(Part part, long timestamp) {
        for (Version write : part.getWritesList()) {
            recent.add(versions.add(write, timestamp), giving != null);
        }
        if (part.getReservation() != 0) {
            claims.release(part.getReservation());
        }
    }

    void collect() {
        versions.collect(
                this::oldestToKeep,
                isTransferring(),
                format >= Messages.FORMAT_2 ? COLLECTED_BYTES_MAX : Long.MAX_VALUE);
        if (giving == null) {
            recent.collect(clock - KEPT_MICROS);
        }
    }

    /** {@return the lowest timestamp that must remain readable} */
    private long oldestToKeep() {
        long hidden = versions.hiddenBytes();
        if (claims.full() != null && hidden > HIDDEN_BYTES_IF_FULL) {
            return clock;
        }
        long oldest = clock - KEPT_MICROS;
        if (hidden > Versions.HIDDEN_BYTES_MAX) {
            oldest = clock;
        } else if (jumpedTo != 0 && oldest < jumpedTo) {
            oldest = 0; // Views that began just before the jump still need their versions.
        }
        for (int i = 0; i < claims.pins().size(); i++) {
            Pin pin = claims.pins().get(i).getPin();
            if (hidden <= pin.getBytes() && pin.getTimestamp() >= horizon()) {
                oldest = Math.min(oldest, pin.getTimestamp());
            }
        }
        return oldest;
    }

    /** {@return a snapshot of this state with the given versions, which must not change afterwards} */
    Snapshot snapshot(Iterable<Version> all, long count) {
        return Messages.snapshot(
                head().setVersions(Math.toIntExact(count)).build(),
                List.of(
                        List.copyOf(preparedTransactions.all()),
                        List.copyOf(decided.values()),
                        List.copyOf(claims.all()),
                        all));
    }

    private RangeHead.Builder head() {
        Owned.Builder owned = Owned.newBuilder().setKeys(span.toKeys()).setLastTransfer(lastTransfer);
        if (giving != null) {
            owned.setGiving(giving);
        }
        if (taking != null) {
            owned.setTaking(taking);
        }
        sealedAt.ifPresent(owned::setSealedAt);
        return RangeHead.newBuilder()
                .setFormat(format)
                .setJumpedTo(jumpedTo)
                .setClaims(claims.all().size())
                .setClock(clock)
                .setMarkedClock(markedClock)
                .setMarkedLogTime(markedLogTime)
                .setCompleteFrom(versions.completeFrom())
                .setOwned(owned)
                .setHeld(preparedTransactions.all().size())
                .setDecisions(decided.size());
    }

    /**
     * Reads a snapshot.
     *
     * @param afterVersion called after each version has been added to {@code versions}
     */
    static RangeState restore(InputStream stream, Versions versions, Runnable afterVersion) throws IOException {
        CodedInputStream in = CodedInputStream.newInstance(stream);
        RangeHead head = Messages.next(in, RangeHead.parser());
        Messages.checkFormat(head.getFormat(), Messages.FORMAT_2);
        Owned owned = head.getOwned();
        RangeState state = new RangeState(Span.of(owned.getKeys()), versions);
        state.format = head.getFormat();
        state.jumpedTo = head.getJumpedTo();
        state.clock = head.getClock();
        state.markedClock = head.getMarkedClock();
        state.markedLogTime = head.getMarkedLogTime();
        state.versions.lackBelow(head.getCompleteFrom());
        state.lastTransfer = owned.getLastTransfer();
        state.giving = owned.hasGiving() ? owned.getGiving() : null;
        state.taking = owned.hasTaking() ? owned.getTaking() : null;
        state.sealedAt = owned.hasSealedAt() ? OptionalLong.of(owned.getSealedAt()) : OptionalLong.empty();
        state.recent.missed(state.clock);
        for (int left = head.getHeld(); left > 0; left--) {
            state.preparedTransactions.add(Messages.next(in, Held.parser()));
        }
        for (int left = head.getDecisions(); left > 0; left--) {
            Decision decision = Messages.next(in, Decision.parser());
            state.decided.put(decision.getTransaction(), decision);
        }
        for (int left = head.getClaims(); left > 0; left--) {
            state.claims.put(Messages.next(in, Claim.parser()));
        }
        for (int left = head.getVersions(); left > 0; left--) {
            state.versions.add(Messages.next(in, Version.parser()));
            afterVersion.run();
        }
        return state;
    }

    /** {@return the approximate size of the sample that {@link #digest} reads} */
    long digestedBytes() {
        long ofVersions = versions.bytes() * DIGESTED_MAX / Math.max(versions.count(), DIGESTED_MAX);
        return Math.min(ofVersions, DIGESTED_BYTES_MAX);
    }

    /** {@return a checksum of the header and of a sample of versions} The seed selects the sample. */
    long digest(long seed) {
        CRC32C sum = new CRC32C();
        sum.update(head().build().toByteArray());
        Iterator<Version> some = versions.fromAnywhere(new SplittableRandom(seed));
        for (long count = 0, bytes = 0; count < DIGESTED_MAX && bytes < DIGESTED_BYTES_MAX && some.hasNext(); count++) {
            byte[] version = some.next().toByteArray();
            sum.update(version);
            bytes += version.length;
        }
        return versions.bytes() << Integer.SIZE | sum.getValue();
    }
}
