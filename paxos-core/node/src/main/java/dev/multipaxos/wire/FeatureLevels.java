package dev.multipaxos.wire;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.wire.proto.CommonProto;
import org.jspecify.annotations.Nullable;

/**
 * The feature levels that one member, or all members, support ({@code docs/internals/wire.md}). Each component of this
 * record is a number that a newer release or a new setting may raise. Support for a number implies support for all
 * lower numbers, and every log begins at 0.
 *
 * @param level the library's feature level. Level 0 is the first version. Level 1 adds {@link Command.Kind#RAISE}.
 *     Level 2 adds membership changes and {@link dev.multipaxos.core.Message.TakeOver}. Level 3 adds zones. Level 4
 *     adds {@link dev.multipaxos.core.Message.QuorumRead} and bounded-staleness reads. Level 5 adds timers and
 *     session-end events for a state machine. Level 6 adds {@code ControlMessage.ReplicaDigest}. Level 7 adds the
 *     {@code StoreBinding}, which is verified at startup. Level 8 adds {@code ControlMessage.ServiceRequest}. Level 9
 *     adds the second format of the catalog, and operator requests that name a group. Level 10 executes the commands of
 *     a session in order. Level 11 adds format 2 of {@code paxos-ranges}. Level 12 adds flow control. Level 13 adds
 *     {@link #LOCKS}, {@link #SESSIONS} and {@link #REQUEST_SPANS}. Level 14 adds {@link #EXACT_COMMANDS}. Level 15
 *     adds {@link #PLACEMENT}
 * @param version the version that the application declares
 * @param valueBytes the maximum command size; 0 means the size set at bootstrap
 * @param frameBytes the maximum frame size; 0 means the size set at bootstrap
 * @param enabledLevel the highest level whose rules of execution, such as timers and order, apply. It is below {@code
 *     level} only in a group at {@link #LOCKS} or above, which must not enable those rules
 */
public record FeatureLevels(int level, int version, int valueBytes, int frameBytes, int enabledLevel) {

    /** The feature level of this version of the library. */
    public static final int KNOWN = 15;

    /** The lowest level that a peer may announce. Stored data may have any level. */
    private static final int PEER_MIN = 12;

    /** The levels at which every log begins. */
    public static final FeatureLevels NONE = new FeatureLevels(0, 0, 0, 0);

    /** The level required to read a command that raises the levels. */
    private static final int RAISE = 1;

    /** Required for membership changes and leadership transfer. */
    public static final FeatureLevels MEMBERS = new FeatureLevels(2, 0, 0, 0);

    /** Required for zone-based quorums. */
    public static final FeatureLevels ZONES = new FeatureLevels(3, 0, 0, 0);

    /** Required to notify a state machine of timers and ended sessions. */
    public static final FeatureLevels EVENTS = new FeatureLevels(5, 0, 0, 0);

    /** Required for a state machine that handles requests outside the log. */
    public static final FeatureLevels SERVICES = new FeatureLevels(8, 0, 0, 0);

    /** Required of hosts for resizing groups, zone-aware placement, witnesses and requests that name a group. */
    public static final FeatureLevels HOSTS = new FeatureLevels(9, 0, 0, 0);

    /** From this level on, the commands of a session are executed in the order of their sequence numbers. */
    public static final FeatureLevels ORDER = new FeatureLevels(10, 0, 0, 0);

    /** Required for the locks that every group has. This is the lowest level to which a group rises on its own. */
    public static final FeatureLevels LOCKS = new FeatureLevels(13, 0, 0, 0, 0);

    /**
     * From this level on, a full session table defers commands instead of evicting a live session, and the log can
     * record that a command was refused.
     */
    public static final FeatureLevels SESSIONS = LOCKS;

    /** From this level on, request tables do not compare the times of ids with log time. */
    public static final FeatureLevels REQUEST_SPANS = LOCKS;

    /** From this level on, the commands in the log are decoded with {@link dev.multipaxos.Codec#decodeExactly}. */
    public static final FeatureLevels EXACT_COMMANDS = new FeatureLevels(14, 0, 0, 0, 0);

    /** Required of hosts for format 3 of the catalog, which has placed groups and the failures of moves. */
    public static final FeatureLevels PLACEMENT = new FeatureLevels(15, 0, 0, 0, 0);

    /**
     * The level to which every group rises once all its members support it. It enables none of the features of the
     * levels below {@link #LOCKS}, because those depend on the state machine.
     */
    public static final FeatureLevels STANDARD = EXACT_COMMANDS;

    private static final Parser<CommonProto.Levels> PARSER = HeaderFields.parser(CommonProto.Levels.parser());

    /** Creates levels that include the features of every level up to {@code level}. */
    public FeatureLevels(int level, int version, int valueBytes, int frameBytes) {
        this(level, version, valueBytes, frameBytes, level);
    }

    /** Returns the levels that every member of a configuration must support. */
    public static FeatureLevels of(Configuration members) {
        return members.hasZones() ? ZONES : MEMBERS;
    }

    /**
     * Replaces the {@code equals} that Java generates for a record, which is slow until it has been JIT-compiled. Speed
     * matters here because every iteration of the event loop calls this method.
     */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof FeatureLevels that
                && level == that.level
                && version == that.version
                && valueBytes == that.valueBytes
                && frameBytes == that.frameBytes
                && enabledLevel == that.enabledLevel;
    }

    @Override
    public int hashCode() {
        return 31 * (31 * (31 * level + version) + valueBytes) + frameBytes;
    }

    /** Returns the levels that both sides support: the minimum of each number. */
    public FeatureLevels common(FeatureLevels other) {
        return new FeatureLevels(
                Math.min(level, other.level),
                Math.min(version, other.version),
                Math.min(valueBytes, other.valueBytes),
                Math.min(frameBytes, other.frameBytes),
                Math.min(enabledLevel, other.enabledLevel));
    }

    /** Returns the maximum of each number. */
    public FeatureLevels raisedTo(FeatureLevels other) {
        return new FeatureLevels(
                Math.max(level, other.level),
                Math.max(version, other.version),
                Math.max(valueBytes, other.valueBytes),
                Math.max(frameBytes, other.frameBytes),
                Math.max(enabledLevel, other.enabledLevel));
    }

    /**
     * {@return a copy whose library level is at most 1} Level 1 is enough to read a {@link Command.Kind#RAISE} command.
     */
    public FeatureLevels asRaised() {
        return new FeatureLevels(Math.min(level, RAISE), version, valueBytes, frameBytes);
    }

    /** {@return a copy that any cluster of the same level, version and limits covers, whichever rules it enables} */
    public FeatureLevels withNoneEnabled() {
        return new FeatureLevels(level, version, valueBytes, frameBytes, 0);
    }

    /** {@return why members and clients refuse a member that announces these levels; null if they admit it} */
    public @Nullable String peerProblem() {
        return level >= PEER_MIN
                ? null
                : "runs a library of feature level " + level + ", which is too old to work with this one. Stop all"
                        + " members, and start them with this version, which opens their data";
    }

    /** Returns whether each number is at least as high as the corresponding required number. */
    public boolean covers(FeatureLevels needed) {
        return level >= needed.level
                && version >= needed.version
                && valueBytes >= needed.valueBytes
                && frameBytes >= needed.frameBytes
                && enabledLevel >= needed.enabledLevel;
    }

    /** {@return a description for operators} */
    @Override
    public String toString() {
        return "version " + version + " of the application"
                + (valueBytes == 0 ? "" : ", Limits.valueBytes " + valueBytes)
                + (frameBytes == 0 ? "" : ", Limits.frameBytes " + frameBytes);
    }

    public CommonProto.Levels toProto() {
        return CommonProto.Levels.newBuilder()
                .setLevel(level)
                .setVersion(version)
                .setValueBytesMax(valueBytes)
                .setFrameBytesMax(frameBytes)
                .setDisabledLevels(level - enabledLevel)
                .build();
    }

    public static FeatureLevels of(CommonProto.Levels proto) throws WireException {
        int level = (int) HeaderFields.notNegative("the level", proto.getLevel());
        long disabled = HeaderFields.notNegative("the number of disabled levels", proto.getDisabledLevels());
        return new FeatureLevels(
                level,
                (int) HeaderFields.notNegative("the application's version", proto.getVersion()),
                (int) HeaderFields.notNegative("the largest value", proto.getValueBytesMax()),
                (int) HeaderFields.notNegative("the largest frame", proto.getFrameBytesMax()),
                (int) HeaderFields.notNegative("the enabled level", level - disabled));
    }

    /** {@return the encoding used as a command's payload} */
    public Bytes encode() {
        return Bytes.wrap(toProto().toByteArray());
    }

    /**
     * Decodes untrusted bytes in the format of {@link #encode}.
     *
     * @throws WireException if the bytes are invalid
     */
    public static FeatureLevels decode(Bytes bytes) throws WireException {
        try {
            return of(PARSER.parseFrom(bytes.array(), bytes.offset(), bytes.length()));
        } catch (InvalidProtocolBufferException e) {
            throw HeaderFields.invalid("levels", e);
        }
    }

    /**
     * Finds a {@link Command.Kind#RAISE}, which is always the only command in its batch.
     *
     * @param commands a batch, which may be malformed
     * @return the new levels; null if the batch does not raise them
     */
    public static @Nullable FeatureLevels raisedBy(Bytes commands) {
        if (!Commands.mayRaise(commands)) {
            return null;
        }
        try {
            CommandReader command = new CommandReader(commands);
            return command.next() ? decode(command.payload()) : null;
        } catch (WireException e) {
            return null; // The error is reported when the batch is executed.
        }
    }
}
