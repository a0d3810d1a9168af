package dev.multipaxos.runtime.execution;

import dev.multipaxos.Codec;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.loop.InterruptFlag;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns what the state machine answers into bytes. Where its codec cannot, the command is executed all the same, and only its caller
 * has to know: a mark stands for the answer, in the session table too, so that a command that comes again ends as it did the first
 * time, whoever leads by then. The mark is bytes like any answer, and older members carry it without knowing it.
 *
 * <p>Owned by the thread that executes.
 *
 * @param <R> answers
 */
final class Answers<R> {
    private static final Logger LOG = LoggerFactory.getLogger(Answers.class);

    // Drawn by lot, and part of what is replicated: never changed. It begins with what is no text and no field.
    private static final long MARK_BEGIN = 0xffff_c1a8_0e5d_937bL;
    private static final long MARK_END = 0x2f86_d41c_a977_63e0L;
    private static final Bytes NULL = mark((byte) 1);
    private static final Bytes OTHER = mark((byte) 2);

    /**
     * How deep a thread gets depends on its stack, and on what is compiled by then, so one member may fail where another does not. What
     * does not fit here either, as an answer that holds itself, fits nowhere.
     */
    private static final long LARGE_STACK_BYTES = 64L << 20;

    private final Codec<R> codec;
    private boolean complained;

    Answers(Codec<R> codec) {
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
     * Encodes the answer to a command.
     *
     * @param answer what {@code apply} gave
     * @return its bytes, or those of which {@link #problem} knows
     */
    Bytes encode(@Nullable R answer) {
        try {
            return encodeAnywhere(answer);
        } catch (Throwable thrown) {
            if (isOfTheMachine(thrown)) {
                throw (Error) thrown; // another member, or this one when it is started again, has the answer
            }
            if (!complained) {
                complained = true;
                LOG.warn(
                        "apply answered {}, which its codec cannot encode; the command is executed, its caller is told"
                                + " so, and the node goes on. This is logged once",
                        answer == null ? "null" : "a " + answer.getClass().getName(),
                        thrown);
            }
            return answer == null ? NULL : OTHER;
        }
    }

    private Bytes encodeAnywhere(@Nullable R answer) throws Throwable {
        try {
            return encodeOrThrow(answer);
        } catch (StackOverflowError e) {
            CompletableFuture<Bytes> encoded = new CompletableFuture<>();
            Runnable again = () -> {
                try {
                    encoded.complete(encodeOrThrow(answer));
                } catch (Throwable thrown) {
                    encoded.completeExceptionally(thrown);
                }
            };
            new Thread(null, again, Thread.currentThread().getName() + "-deep", LARGE_STACK_BYTES).start();
            try {
                return encoded.join();
            } catch (CompletionException failure) {
                throw failure.getCause() == null ? failure : failure.getCause();
            }
        }
    }

    /**
     * Encodes an answer, or lets through what its codec throws.
     *
     * @param answer what the state machine gave
     * @return its bytes
     */
    @SuppressWarnings("NullAway") // a codec is asked for null, and may refuse it
    Bytes encodeOrThrow(@Nullable R answer) {
        Bytes encoded;
        try {
            encoded = answer == null ? codec.encodeNull() : null;
            if (encoded == null) {
                encoded = codec.encode(answer);
            }
        } finally {
            InterruptFlag.clear();
        }
        if (encoded == null) {
            throw new IllegalStateException(codec.getClass().getName() + " encoded an answer as null");
        }
        return encoded;
    }

    /** {@return whether it says nothing of the answer, but that this process has no memory left, or lacks a class} */
    private static boolean isOfTheMachine(Throwable thrown) {
        return thrown instanceof LinkageError
                || (thrown instanceof VirtualMachineError && !(thrown instanceof StackOverflowError));
    }

    /** {@return what its caller is told where these bytes stand for an answer that has none; else null} */
    static @Nullable String problem(Bytes answer) {
        if (answer.length() != NULL.length()) {
            return null;
        } else if (answer.equals(NULL)) {
            return "the command was executed, but apply answered null, and the codec of answers cannot encode that: answer"
                    + " something else, or let its encode take null";
        } else if (answer.equals(OTHER)) {
            return "the command was executed, but the codec of answers threw for what apply answered: the log of the members"
                    + " says what";
        }
        return null;
    }
}
