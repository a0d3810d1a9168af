package dev.multipaxos.core;

import org.jspecify.annotations.Nullable;

/**
 * The complete state of a {@link Replica}, captured between steps. It is compared by content and restored by
 * {@link Replica#restore}. Only {@link #durable} survives a crash. That part reflects all appended records, including
 * records that have not been synced yet. To know what a crash would really preserve, the caller must therefore track
 * which records have been synced.
 *
 * @param durable the state on disk
 * @param memory the remaining state
 */
public record ReplicaState(Durable durable, Volatile memory) {

    /**
     * The state that is lost in a crash.
     *
     * @param chosen the slots in memory that are known to be chosen
     * @param chosenUpTo the end of the chosen prefix
     * @param handedOut the last slot passed to the state machine
     * @param executed the last slot that the state machine has executed
     * @param election the election state and timers
     * @param proposer this node's ballot and the responses to it
     * @param reads the reads that await confirmation of leadership
     * @param catchUp the missing slots, and the nodes that may have them
     * @param compaction the prefix that each member holds
     * @param lease the granted leases
     * @param members the membership, as far as the log was read; null for the initial membership
     * @param reconfiguration the membership change in progress, or null
     * @param handingOver the leadership transfer in progress, or null
     * @param quorumReads the pending quorum reads, or null
     */
    public record Volatile(
            SlotRanges chosen,
            long chosenUpTo,
            long handedOut,
            long executed,
            Part election,
            Part proposer,
            Part reads,
            Part catchUp,
            Part compaction,
            Part lease,
            @Nullable Part members,
            @Nullable Part reconfiguration,
            @Nullable Part handingOver,
            @Nullable Part quorumReads) {

        /**
         * Creates a state without pending quorum reads.
         *
         * @param chosen the slots in memory that are known to be chosen
         * @param chosenUpTo the end of the chosen prefix
         * @param handedOut the last slot passed to the state machine
         * @param executed the last slot that the state machine has executed
         * @param election the election state and timers
         * @param proposer this node's ballot and the responses to it
         * @param reads the reads that await confirmation of leadership
         * @param catchUp the missing slots, and the nodes that may have them
         * @param compaction the prefix that each member holds
         * @param lease the granted leases
         * @param members the membership, as far as the log was read; null for the initial membership
         * @param reconfiguration the membership change in progress, or null
         * @param handingOver the leadership transfer in progress, or null
         */
        public Volatile(
                SlotRanges chosen,
                long chosenUpTo,
                long handedOut,
                long executed,
                Part election,
                Part proposer,
                Part reads,
                Part catchUp,
                Part compaction,
                Part lease,
                @Nullable Part members,
                @Nullable Part reconfiguration,
                @Nullable Part handingOver) {
            this(
                    chosen,
                    chosenUpTo,
                    handedOut,
                    executed,
                    election,
                    proposer,
                    reads,
                    catchUp,
                    compaction,
                    lease,
                    members,
                    reconfiguration,
                    handingOver,
                    null);
        }

        /**
         * Creates a state with the initial membership, and no membership change, leadership transfer or quorum read.
         *
         * @param chosen the slots in memory that are known to be chosen
         * @param chosenUpTo the end of the chosen prefix
         * @param handedOut the last slot passed to the state machine
         * @param executed the last slot that the state machine has executed
         * @param election the election state and timers
         * @param proposer this node's ballot and the responses to it
         * @param reads the reads that await confirmation of leadership
         * @param catchUp the missing slots, and the nodes that may have them
         * @param compaction the prefix that each member holds
         * @param lease the granted leases
         */
        public Volatile(
                SlotRanges chosen,
                long chosenUpTo,
                long handedOut,
                long executed,
                Part election,
                Part proposer,
                Part reads,
                Part catchUp,
                Part compaction,
                Part lease) {
            this(
                    chosen,
                    chosenUpTo,
                    handedOut,
                    executed,
                    election,
                    proposer,
                    reads,
                    catchUp,
                    compaction,
                    lease,
                    null,
                    null,
                    null);
        }
    }

    /** The state of one role. It is compared by content and printed by {@code toString}. */
    public sealed interface Part
            permits Election.State,
                    Proposer.State,
                    ReadBarrier.State,
                    CatchUp.State,
                    Compaction.State,
                    Lease.State,
                    Members.State,
                    Reconfiguration.State,
                    LeadershipTransfer.State,
                    QuorumReads.State {}
}
