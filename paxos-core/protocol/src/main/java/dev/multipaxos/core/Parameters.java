package dev.multipaxos.core;

/**
 * The parameters of the protocol. The window α ({@code alpha}) is part of the bootstrap configuration, so it is the
 * same on every member and never changes.
 *
 * @param alpha the pipeline window: a leader proposes in slot {@code s} only if {@code s ≤ chosenUpTo + alpha}. A
 *     larger window hides latency, and a smaller window limits the number of slots that a candidate must recover in
 *     phase 1
 * @param ring the number of slots kept in memory, at least {@code 2 × alpha}
 * @param heartbeatTicks the ticks between a leader's heartbeats, and between retransmissions
 * @param electionTicks the election timeout T: a follower campaigns when it has not heard from a leader for a time in
 *     [T, 2T) ticks
 * @param jitterSeed the seed for the random part of the election timeout, so that this part differs between clusters; 0
 *     disables the random part
 * @param chunkBytes the approximate maximum size of one {@link Message.Promise} or {@link Message.CatchUpReply},
 *     counting the payload and {@link #ENTRY_OVERHEAD_BYTES} per slot
 * @param inFlightBytesMax the maximum total size of the values that a leader has proposed and that are not yet chosen.
 *     One slot may always be in flight, regardless of its size
 * @param retainedBytesMax the maximum total size of the values that stay in memory after they are applied. They are
 *     kept so that lagging members can fetch them
 * @param leaseNanos the lease duration that a leader requests, or 0 to request none
 * @param leaseUseNanos how long a leader relies on a lease: {@code leaseNanos × (1 − ε)}, where ε bounds the difference
 *     between the clock rates of any two members
 * @param electionGrowthMax the maximum factor by which T grows during repeated elections; 1 keeps T constant
 */
public record Parameters(
        int alpha,
        int ring,
        int heartbeatTicks,
        int electionTicks,
        long jitterSeed,
        int chunkBytes,
        long inFlightBytesMax,
        long retainedBytesMax,
        long leaseNanos,
        long leaseUseNanos,
        int electionGrowthMax) {

    private static final int ELECTION_GROWTH_MAX = 8;

    /**
     * The maximum number of chunks per response. Together the chunks amount to a few megabytes. Every transport and
     * every node's queue of incoming messages must be able to buffer more than that.
     */
    private static final int CHUNKS_PER_RESPONSE = 8;

    private static final int CHUNK_BYTES_MAX = Integer.MAX_VALUE / CHUNKS_PER_RESPONSE;

    /**
     * The bytes that are counted for each slot in a chunk, in addition to the slot's payload. This overhead makes
     * no-ops, which have no payload, count toward the chunk size.
     */
    static final int ENTRY_OVERHEAD_BYTES = 64;

    /** The library's default parameters, for a tick of 10 ms. */
    public static final Parameters DEFAULT = new Parameters(1024, 2048, 5, 25, 1, 256 << 10, 32L << 20, 64L << 20);

    /**
     * Creates parameters without leases.
     *
     * @param alpha the pipeline window, in slots
     * @param ring the number of slots kept in memory
     * @param heartbeatTicks the heartbeat interval
     * @param electionTicks the election timeout
     * @param jitterSeed the seed for the random part of the election timeout
     * @param chunkBytes the approximate maximum size of a chunk
     * @param inFlightBytesMax the maximum payload that is proposed but not yet chosen
     * @param retainedBytesMax the maximum payload kept in memory for lagging members
     */
    public Parameters(
            int alpha,
            int ring,
            int heartbeatTicks,
            int electionTicks,
            long jitterSeed,
            int chunkBytes,
            long inFlightBytesMax,
            long retainedBytesMax) {
        this(
                alpha,
                ring,
                heartbeatTicks,
                electionTicks,
                jitterSeed,
                chunkBytes,
                inFlightBytesMax,
                retainedBytesMax,
                0,
                0);
    }

    /**
     * Creates parameters with the default growth of the election timeout.
     *
     * @param alpha the pipeline window, in slots
     * @param ring the number of slots kept in memory
     * @param heartbeatTicks the heartbeat interval
     * @param electionTicks the election timeout
     * @param jitterSeed the seed for the random part of the election timeout
     * @param chunkBytes the approximate maximum size of a chunk
     * @param inFlightBytesMax the maximum payload that is proposed but not yet chosen
     * @param retainedBytesMax the maximum payload kept in memory for lagging members
     * @param leaseNanos the lease duration that a leader requests
     * @param leaseUseNanos how long a leader relies on a lease
     */
    public Parameters(
            int alpha,
            int ring,
            int heartbeatTicks,
            int electionTicks,
            long jitterSeed,
            int chunkBytes,
            long inFlightBytesMax,
            long retainedBytesMax,
            long leaseNanos,
            long leaseUseNanos) {
        this(
                alpha,
                ring,
                heartbeatTicks,
                electionTicks,
                jitterSeed,
                chunkBytes,
                inFlightBytesMax,
                retainedBytesMax,
                leaseNanos,
                leaseUseNanos,
                ELECTION_GROWTH_MAX);
    }

    /**
     * Sets the lease durations.
     *
     * @param leaseNanos the lease duration that a leader requests, or 0 to request none
     * @param leaseUseNanos how long a leader relies on a lease
     */
    public Parameters withLease(long leaseNanos, long leaseUseNanos) {
        return new Parameters(
                alpha,
                ring,
                heartbeatTicks,
                electionTicks,
                jitterSeed,
                chunkBytes,
                inFlightBytesMax,
                retainedBytesMax,
                leaseNanos,
                leaseUseNanos,
                electionGrowthMax);
    }

    /**
     * Sets how far the election timeout can grow.
     *
     * @param electionGrowthMax the maximum factor
     */
    public Parameters withElectionGrowthMax(int electionGrowthMax) {
        return new Parameters(
                alpha,
                ring,
                heartbeatTicks,
                electionTicks,
                jitterSeed,
                chunkBytes,
                inFlightBytesMax,
                retainedBytesMax,
                leaseNanos,
                leaseUseNanos,
                electionGrowthMax);
    }

    /**
     * Validates the parameters.
     *
     * @throws IllegalArgumentException if a parameter is invalid; the message identifies the first invalid parameter
     */
    public Parameters {
        require(alpha >= 1, "alpha must be at least 1 but is " + alpha);
        require(ring >= 2 * alpha, "ring must be at least 2 × alpha (" + 2 * alpha + ") but is " + ring);
        require(heartbeatTicks >= 1, "heartbeatTicks must be at least 1 but is " + heartbeatTicks);
        require(
                electionTicks > heartbeatTicks,
                "electionTicks (" + electionTicks + ") must be more than heartbeatTicks (" + heartbeatTicks + ")");
        require(
                chunkBytes >= 1 && chunkBytes <= CHUNK_BYTES_MAX,
                "chunkBytes must be between 1 and " + CHUNK_BYTES_MAX + " but is " + chunkBytes);
        require(inFlightBytesMax >= 1, "inFlightBytesMax must be at least 1 but is " + inFlightBytesMax);
        require(retainedBytesMax >= 0, "retainedBytesMax must not be negative but is " + retainedBytesMax);
        require(leaseNanos >= 0, "leaseNanos must not be negative but is " + leaseNanos);
        require(
                leaseUseNanos >= 0 && leaseUseNanos <= leaseNanos,
                "leaseUseNanos (" + leaseUseNanos + ") must be between 0 and leaseNanos (" + leaseNanos + ")");
        require(electionGrowthMax >= 1, "electionGrowthMax must be at least 1 but is " + electionGrowthMax);
    }

    /**
     * Returns the election timeout for members that take the given time to respond. A lost packet delays the heartbeats
     * by about three response times. The configured timeout already allows for a delay of one heartbeat interval.
     *
     * @param election the configured election timeout
     * @param heartbeat the heartbeat interval, in the same unit
     * @param response the time within which nearly all responses arrive, in the same unit
     * @return the timeout, which is never less than the configured one
     */
    public static long electionTimeout(long election, long heartbeat, long response) {
        return Math.min(election + Math.max(0, 3 * response - heartbeat), ELECTION_GROWTH_MAX * election);
    }

    /** Returns {@link #electionTimeout} in ticks. */
    int electionTicks(int responseTicks) {
        return (int) electionTimeout(electionTicks, heartbeatTicks, responseTicks);
    }

    /** Returns the approximate maximum size of one response, across all its chunks. */
    int responseBytes() {
        return CHUNKS_PER_RESPONSE * chunkBytes;
    }

    /**
     * Returns the limit on the total size of the values in memory. Above this limit, a node delays its votes, except in
     * slots that it needs immediately.
     */
    long memoryBytesMax() {
        return inFlightBytesMax + retainedBytesMax;
    }

    private static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new IllegalArgumentException(otherwise);
        }
    }
}
