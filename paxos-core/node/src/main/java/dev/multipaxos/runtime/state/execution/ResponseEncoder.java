package dev.multipaxos.runtime.state.execution;

import dev.multipaxos.Codec;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.InterruptFlag;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.util.Completions;
import dev.multipaxos.util.OneLineLog;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the state machine's results. If the codec fails, the command still counts as executed. The command's caller
 * is notified, and the node keeps running. A special marker takes the place of the result and is stored in the session
 * table, so that a retried command gets the same outcome under any leader. The marker is a byte string like any other
 * result, so members that run an earlier version store it without recognizing it.
 *
 * <p>Owned by the thread that executes the log.
 *
 * @param <R> the result type
 */
final class ResponseEncoder<R> {
    private static final OneLineLog LOG = NodeLog.of(ResponseEncoder.class);

    // The marker was chosen at random. It is part of the replicated state, and must never change. Its first bytes are
    // neither valid text nor a valid encoding of a message field.
    private static final long MARK_BEGIN = 0xffff_c1a8_0e5d_937bL;
    private static final long MARK_END = 0x2f86_d41c_a977_63e0L;
    private static final Bytes NULL = mark((byte) 1);
    private static final Bytes OTHER = mark((byte) 2);

    /**
     * The stack size for retrying an encoding that overflowed the stack. The maximum recursion depth depends on the
     * stack size and on JIT compilation, so one member may fail where another succeeds. The retry on a large stack
     * gives all members the same outcome. A deeply nested result that fits this stack is encoded on every member. A
     * result that overflows even this stack, for example because it contains a cycle, fails on every member.
     */
    private static final long LARGE_STACK_BYTES = 64L << 20;

    private final Codec<R> codec;
    private boolean warned;

    ResponseEncoder(Codec<R> codec) {
        this.codec = codec;
    }

    private static Bytes mark(byte reason) {
        return Bytes.wrap(ByteBuffer.allocate(2 * Long.BYTES + 1)
                .putLong(MARK_BEGIN)
                .putLong(MARK_END)
                .put(reason)
                .array());
    }

    /**
     * Encodes the result of a command.
     *
     * @param result the value that {@code apply} returned
     * @return the encoded result, or a marker that {@link #problem} recognizes
     */
    Bytes encode(@Nullable R result) {
        try {
            return encodeAnywhere(result);
        } catch (Throwable thrown) {
            if (isProcessFailure(thrown)) {
                // Stop the node instead of storing a marker, because other members can encode this result.
                throw (Error) thrown;
            }
            if (!warned) {
                warned = true;
                LOG.warn(
                        "apply returned {}, which the result codec cannot encode; the command was executed,"
                                + " its caller is notified, and the node continues. This is logged once",
                        result == null ? "null" : "a " + result.getClass().getName(),
                        thrown);
            }
            return result == null ? NULL : OTHER;
        }
    }

    private Bytes encodeAnywhere(@Nullable R result) throws Throwable {
        try {
            return encodeOrThrow(result);
        } catch (StackOverflowError e) {
            CompletableFuture<Bytes> encoded = new CompletableFuture<>();
            Runnable again = () -> {
                try {
                    encoded.complete(encodeOrThrow(result));
                } catch (Throwable thrown) {
                    encoded.completeExceptionally(thrown);
                }
            };
            new Thread(null, again, Thread.currentThread().getName() + "-deep", LARGE_STACK_BYTES).start();
            try {
                return encoded.join();
            } catch (CompletionException failure) {
                throw Completions.unwrap(failure);
            }
        }
    }

    /** Encodes a result, and propagates any exception from the codec. */
    @SuppressWarnings("NullAway") // null is passed to the codec, which may reject it
    Bytes encodeOrThrow(@Nullable R result) {
        Bytes encoded;
        try {
            encoded = result == null ? codec.encodeNull() : null;
            if (encoded == null) {
                encoded = codec.encode(result);
            }
        } finally {
            InterruptFlag.clear();
        }
        if (encoded == null) {
            throw new IllegalStateException(codec.getClass().getName() + " encoded a result as null");
        }
        return encoded;
    }

    /**
     * {@return whether the failure is caused by this process (lack of memory or a missing class), not by the result}
     */
    private static boolean isProcessFailure(Throwable thrown) {
        return thrown instanceof LinkageError
                || (thrown instanceof VirtualMachineError && !(thrown instanceof StackOverflowError));
    }

    /**
     * {@return the error message for the caller if the bytes are the marker of an unencodable result; otherwise null}
     */
    static @Nullable String problem(Bytes result) {
        if (result.length() != NULL.length()) {
            return null;
        } else if (result.equals(NULL)) {
            return "the command was executed, but apply returned null, which the result codec cannot"
                    + " encode: return another value, or make the codec accept null";
        } else if (result.equals(OTHER)) {
            return "the command was executed, but the result codec threw for the value that apply"
                    + " returned: see the members' logs for the exception";
        }
        return null;
    }
}
