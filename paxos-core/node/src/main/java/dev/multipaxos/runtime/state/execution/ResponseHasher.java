package dev.multipaxos.runtime.state.execution;

import static dev.multipaxos.runtime.state.execution.DigestAccumulator.mix;

import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.service.LibraryMachine;
import dev.multipaxos.util.OneLineLog;
import java.util.stream.LongStream;

/**
 * Hashes the part of a response that must be the same in every replay and on every member. The hashes are stored and
 * sent, so they must never change. Owned by the thread that executes the log.
 *
 * @param <R> the result type
 */
public final class ResponseHasher<R> {
    /** Takes the place of the hash of a response that cannot be encoded. A later release may repair that. */
    static final long UNKNOWN = Long.MIN_VALUE;

    private static final OneLineLog LOG = NodeLog.of(ResponseHasher.class);

    /** A fixed hash for each byte value. */
    private static final long[] NUMBERS =
            LongStream.rangeClosed(1, 256).map(DigestAccumulator::mix).toArray();

    private final StateMachine<?, R> machine;
    private final ResponseEncoder<R> encoder;
    private final boolean hasComparable; // The call is skipped otherwise, because it may pass through aspects.
    private boolean warned;

    ResponseHasher(InterruptClearingMachine<?, R> machine, ResponseEncoder<R> encoder) {
        this.machine = machine;
        this.encoder = encoder;
        this.hasComparable = MachineLayers.overrides(machine.wrapped(), "comparable", Object.class);
    }

    /**
     * {@return the format of a member's hashes, which is never 0} Hashes of different formats are not compared.
     *
     * @param responseFormat the application's setting
     * @param javaVersion the feature version, which changes how numbers, times and exceptions are printed
     */
    public static int format(StateMachine<?, ?> machine, int responseFormat, int javaVersion) {
        int ofLibrary = MachineLayers.of(machine).stream()
                .mapToInt(layer -> layer instanceof LibraryMachine own ? own.responseFormat() : 0)
                .sum();
        return (int) mix(mix(mix(javaVersion) + responseFormat) + ofLibrary) | 1;
    }

    /**
     * {@return the hash of a response, or {@link #UNKNOWN}}
     *
     * @param encoded the result of {@link ResponseEncoder#encode}
     */
    @SuppressWarnings("ReferenceEquality") // The default is the same object, which need not be encoded again.
    long hash(R response, Bytes encoded) {
        if (ResponseEncoder.problem(encoded) != null) {
            return UNKNOWN;
        }
        try {
            R compared = hasComparable ? machine.comparable(response) : response;
            return compared == null && response != null
                    ? 0
                    : hash(compared == response ? encoded : encoder.encodeOrThrow(compared));
        } catch (Throwable thrown) {
            if (!warned) {
                warned = true;
                LOG.warn(
                        "`comparable` threw, or its result cannot be encoded; the node continues, but such responses"
                                + " are not compared. This is logged once",
                        thrown);
            }
            return UNKNOWN;
        }
    }

    /**
     * Hashes bytes. The hash ignores their order, because each process encodes the elements of a {@code Set.of} or a
     * map of enums in a different order. Any single flipped bit changes the hash.
     */
    static long hash(Bytes bytes) {
        byte[] array = bytes.array();
        int end = bytes.offset() + bytes.length();
        long sum = bytes.length();
        for (int i = bytes.offset(); i < end; i++) {
            sum += NUMBERS[array[i] & 0xff];
        }
        return sum;
    }
}
