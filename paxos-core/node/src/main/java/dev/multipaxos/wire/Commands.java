package dev.multipaxos.wire;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.Command.Kind;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Defines the layout of commands in a batch. Commands are consecutive and all numbers are big-endian:
 * <pre>{@code
 * u32 payload length | u8 kind | u64 session | u64 sequence | u64 acknowledgedBelow | payload
 * }</pre>
 * <p>The layout does not use Protocol Buffers, because a command is never parsed on its way through the log. Fixed
 * field offsets make it possible to split a batch by reading the payload lengths, and to join batches by copying bytes,
 * without allocating an object per command. Any extension of the layout must use a new kind of command. Stateless and
 * thread-safe.
 */
public final class Commands {
    /** The size of a command in bytes, excluding its payload. */
    public static final int OVERHEAD_BYTES = 29;

    private static final int KIND_AT = 4;
    private static final int SESSION_AT = 5;
    private static final int SEQUENCE_AT = 13;
    private static final int ACKNOWLEDGED_BELOW_AT = 21;

    // These are the kind numbers on the wire. They are never reused.
    private static final int APPLY = 1;
    private static final int OPEN = 2;
    private static final int KEEP_ALIVE = 3;
    private static final int CLOSE = 4;
    private static final int RAISE = 5;
    private static final int SKIP = 6;

    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private Commands() {}

    /** {@return the encoded size of a command in bytes} */
    public static int encodedBytes(Command command) {
        return Math.addExact(OVERHEAD_BYTES, command.payload().length());
    }

    /**
     * Encodes a command into an array.
     *
     * @param into the destination, with space for {@link #encodedBytes} bytes
     * @param offset the index of the first byte
     * @return the index after the last byte
     * @throws IllegalArgumentException if the command violates the rules of its kind, so that {@link #count} would
     *     reject it
     * @throws IndexOutOfBoundsException if the array is too small
     */
    public static int write(Command command, byte[] into, int offset) {
        Bytes payload = command.payload();
        int kind = toNumber(command.kind());
        String broken = brokenRule(kind, command.sequence(), command.acknowledgedBelow(), payload.length());
        if (broken != null) {
            throw new IllegalArgumentException(broken);
        }
        int payloadAt = offset + OVERHEAD_BYTES;
        INT.set(into, offset, payload.length());
        into[offset + KIND_AT] = (byte) kind;
        LONG.set(into, offset + SESSION_AT, command.session());
        LONG.set(into, offset + SEQUENCE_AT, command.sequence());
        LONG.set(into, offset + ACKNOWLEDGED_BELOW_AT, command.acknowledgedBelow());
        System.arraycopy(payload.array(), payload.offset(), into, payloadAt, payload.length());
        return payloadAt + payload.length();
    }

    /**
     * Encodes commands as a batch.
     *
     * @throws IllegalArgumentException if a command violates the rules of its kind
     */
    public static Bytes encode(List<Command> commands) {
        int size = 0;
        for (Command command : commands) {
            size = Math.addExact(size, encodedBytes(command));
        }
        byte[] bytes = new byte[size];
        int at = 0;
        for (Command command : commands) {
            at = write(command, bytes, at);
        }
        return Bytes.wrap(bytes);
    }

    /**
     * Validates a batch and counts its commands. Checks every length, every kind and the rules of each kind, without
     * allocating.
     *
     * @param commands the untrusted batch
     * @throws WireException if the batch is invalid; the message identifies the command and its offset
     */
    public static int count(Bytes commands) throws WireException {
        byte[] array = commands.array();
        int end = commands.offset() + commands.length();
        int count = 0;
        for (int at = commands.offset(); at < end; count++) {
            int room = end - at - OVERHEAD_BYTES;
            if (room < 0) {
                throw invalid(commands, count, at, "it is truncated: " + (end - at) + " bytes are left");
            }
            int payload = (int) INT.get(array, at);
            if (payload < 0 || payload > room) {
                throw invalid(
                        commands,
                        count,
                        at,
                        "a payload of " + Integer.toUnsignedString(payload) + " bytes where " + room + " are left");
            }
            String broken = brokenRule(
                    array[at + KIND_AT],
                    (long) LONG.get(array, at + SEQUENCE_AT),
                    (long) LONG.get(array, at + ACKNOWLEDGED_BELOW_AT),
                    payload);
            if (broken != null) {
                throw invalid(commands, count, at, broken);
            }
            at += OVERHEAD_BYTES + payload;
        }
        return count;
    }

    /**
     * Decodes the commands of a batch. {@link CommandReader} does the same without allocating an object per command.
     *
     * @param commands the untrusted batch
     * @param visitor receives the commands in order; their payloads are slices of the batch
     * @throws WireException if the batch is invalid, in which case no command is visited
     */
    public static void forEach(Bytes commands, Consumer<Command> visitor) throws WireException {
        CommandReader reader = new CommandReader(commands);
        while (reader.next()) {
            visitor.accept(reader.command());
        }
    }

    // Accessors for the command at an offset in a validated batch.

    static int payloadBytesAt(Bytes commands, int index) {
        return (int) INT.get(commands.array(), commands.offset() + index);
    }

    static Kind kindAt(Bytes commands, int index) {
        return fromNumber(commands.get(index + KIND_AT));
    }

    static long sessionAt(Bytes commands, int index) {
        return (long) LONG.get(commands.array(), commands.offset() + index + SESSION_AT);
    }

    static long sequenceAt(Bytes commands, int index) {
        return (long) LONG.get(commands.array(), commands.offset() + index + SEQUENCE_AT);
    }

    static long acknowledgedBelowAt(Bytes commands, int index) {
        return (long) LONG.get(commands.array(), commands.offset() + index + ACKNOWLEDGED_BELOW_AT);
    }

    /** {@return the session of a validated batch's first command; 0 unless it is of the kind {@link Kind#APPLY}} */
    public static long firstApplySession(Bytes commands) {
        return commands.get(KIND_AT) == APPLY ? sessionAt(commands, 0) : 0;
    }

    /** {@return the size of the first commands of a validated batch} */
    public static int bytesOfFirst(Bytes commands, int count) {
        int bytes = 0;
        for (int i = 0; i < count; i++) {
            bytes += OVERHEAD_BYTES + payloadBytesAt(commands, bytes);
        }
        return bytes;
    }

    /** {@return whether the first command of an unvalidated batch is of the kind {@link Kind#RAISE}} */
    static boolean mayRaise(Bytes commands) {
        return commands.length() >= OVERHEAD_BYTES && commands.get(KIND_AT) == RAISE;
    }

    /** {@return the rule that a command violates; null if it is valid} */
    private static @Nullable String brokenRule(int kind, long sequence, long acknowledgedBelow, int payload) {
        if (kind < APPLY || kind > SKIP) {
            return "kind " + kind + " is unknown; the sender may be newer";
        } else if (acknowledgedBelow < 0) {
            return "acknowledgedBelow is " + acknowledgedBelow;
        } else if (kind == APPLY || kind == SKIP) {
            if (sequence < 1) {
                return "sequence " + sequence + "; sequences begin at 1";
            } else if (acknowledgedBelow > sequence) {
                return "sequence " + sequence + " is below " + acknowledgedBelow
                        + ", so the command acknowledges its own result";
            }
        } else if (sequence != 0) {
            return "sequence " + sequence + "; only commands of the application have one";
        }
        if (kind != APPLY && kind != RAISE && payload != 0) {
            return "a payload of " + payload + " bytes; only commands of the application have one";
        }
        return null;
    }

    private static WireException invalid(Bytes commands, int index, int at, String why) {
        return new WireException(
                "command " + index + " of a batch, at byte " + (at - commands.offset()) + " of " + commands.length()
                        + ": " + why,
                null);
    }

    private static int toNumber(Kind kind) {
        return switch (kind) {
            case APPLY -> APPLY;
            case OPEN -> OPEN;
            case KEEP_ALIVE -> KEEP_ALIVE;
            case CLOSE -> CLOSE;
            case RAISE -> RAISE;
            case SKIP -> SKIP;
        };
    }

    private static Kind fromNumber(int number) {
        return switch (number) {
            case APPLY -> Kind.APPLY;
            case OPEN -> Kind.OPEN;
            case KEEP_ALIVE -> Kind.KEEP_ALIVE;
            case CLOSE -> Kind.CLOSE;
            case RAISE -> Kind.RAISE;
            case SKIP -> Kind.SKIP;
            default ->
                throw new IllegalStateException("kind " + number + " is unknown although the batch was validated");
        };
    }
}
