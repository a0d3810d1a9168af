package dev.multipaxos.wire;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.wire.proto.CommonProto;
import org.jspecify.annotations.Nullable;

/**
 * What can be read: by one member, or by all of them ({@code docs/guide/upgrading.md}). Each number stands for all
 * below it too, and 0 for what every version can.
 *
 * @param level what the library knows: 0 is the first version, 1 knows {@link Command.Kind#RAISE}, 2 changes of the
 *     members and {@link dev.multipaxos.core.Message.TakeOver}, 3 members that have zones, 4 {@link
 *     dev.multipaxos.core.Message.QuorumRead} and reads of a certain age, 5 timers and ended sessions of a state
 *     machine, 6 {@link Edge.CopyDigest}, 7 the {@link StoreBinding}, which it verifies at startup
 * @param version the application's version, as it says itself
 * @param valueBytes the largest command; 0: as the cluster was founded
 * @param frameBytes the largest frame; 0: as the cluster was founded
 */
public record Levels(int level, int version, int valueBytes, int frameBytes) {

    /** What this version of the library knows. */
    public static final int KNOWN = 7;

    /** What every member can read, whatever its version. */
    public static final Levels NONE = new Levels(0, 0, 0, 0);

    /** What it takes to read that these were raised. */
    private static final int RAISE = 1;

    /** What it takes to read a change of the members, and to take over. */
    public static final Levels MEMBERS = new Levels(2, 0, 0, 0);

    /** What it takes to count zones. */
    public static final Levels ZONES = new Levels(3, 0, 0, 0);

    /** What it takes to answer reads without a leader, and reads of a certain age. */
    public static final Levels READS = new Levels(4, 0, 0, 0);

    /** What it takes to tell a state machine of timers and ended sessions. */
    public static final Levels EVENTS = new Levels(5, 0, 0, 0);

    /** What it takes to compare copies of the state. */
    public static final Levels COPIES = new Levels(6, 0, 0, 0);

    /** A node of this level does not start on the store of another cluster. */
    public static final Levels BOUND_STORES = new Levels(7, 0, 0, 0);

    private static final Parser<CommonProto.Levels> PARSER = Head.parser(CommonProto.Levels.parser());

    /**
     * Says what it takes to count with some members.
     *
     * @param members the members
     * @return what every one of them must be able to read
     */
    public static Levels of(Configuration members) {
        return members.hasZones() ? ZONES : MEMBERS;
    }

    /** Written out, as each turn of the event loop compares: what a record brings is slow until it is compiled. */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Levels that
                && level == that.level
                && version == that.version
                && valueBytes == that.valueBytes
                && frameBytes == that.frameBytes;
    }

    @Override
    public int hashCode() {
        return 31 * (31 * (31 * level + version) + valueBytes) + frameBytes;
    }

    /**
     * Computes what both can read.
     *
     * @param other the other's
     * @return the lower number of each
     */
    public Levels common(Levels other) {
        return new Levels(
                Math.min(level, other.level),
                Math.min(version, other.version),
                Math.min(valueBytes, other.valueBytes),
                Math.min(frameBytes, other.frameBytes));
    }

    /**
     * Adds what else can be read.
     *
     * @param other what
     * @return the higher number of each
     */
    public Levels raisedTo(Levels other) {
        return new Levels(
                Math.max(level, other.level),
                Math.max(version, other.version),
                Math.max(valueBytes, other.valueBytes),
                Math.max(frameBytes, other.frameBytes));
    }

    /** {@return the same, of the library no more than it takes to read it} */
    public Levels asRaised() {
        return new Levels(Math.min(level, RAISE), version, valueBytes, frameBytes);
    }

    /**
     * Tells whether whoever can read this can read what needs another.
     *
     * @param needed the other
     * @return whether no number of that is higher
     */
    public boolean covers(Levels needed) {
        return raisedTo(needed).equals(this);
    }

    /** {@return what an operator knows it by} */
    @Override
    public String toString() {
        return "version " + version + " of the application"
                + (valueBytes == 0 ? "" : ", Limits.valueBytes " + valueBytes)
                + (frameBytes == 0 ? "" : ", Limits.frameBytes " + frameBytes)
                + (level >= RAISE ? "" : ", an earlier version of the library");
    }

    CommonProto.Levels toProto() {
        return CommonProto.Levels.newBuilder()
                .setLevel(level)
                .setVersion(version)
                .setValueBytesMax(valueBytes)
                .setFrameBytesMax(frameBytes)
                .build();
    }

    static Levels of(CommonProto.Levels proto) throws WireException {
        return new Levels(
                (int) Head.notNegative("the level", proto.getLevel()),
                (int) Head.notNegative("the application's version", proto.getVersion()),
                (int) Head.notNegative("the largest value", proto.getValueBytesMax()),
                (int) Head.notNegative("the largest frame", proto.getFrameBytesMax()));
    }

    /** {@return the encoding, as it is a command's payload} */
    public Bytes encode() {
        return Bytes.wrap(toProto().toByteArray());
    }

    /**
     * Reads what {@link #encode} wrote.
     *
     * @param bytes anything at all may be in it
     * @return the levels
     * @throws WireException if it is not valid
     */
    public static Levels decode(Bytes bytes) throws WireException {
        try {
            return of(PARSER.parseFrom(bytes.array(), bytes.offset(), bytes.length()));
        } catch (InvalidProtocolBufferException e) {
            throw Head.invalid("levels", e);
        }
    }

    /**
     * Finds a {@link Command.Kind#RAISE}, which stands alone in its batch.
     *
     * @param commands a batch, perhaps of somebody who sends anything at all
     * @return to what it raises; null if it does not
     */
    public static @Nullable Levels raisedBy(Bytes commands) {
        if (!Commands.mayRaise(commands)) {
            return null;
        }
        try {
            CommandReader command = new CommandReader(commands);
            return command.next() ? decode(command.payload()) : null;
        } catch (WireException e) {
            return null; // whoever executes it says so
        }
    }
}
