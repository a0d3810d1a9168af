package dev.multipaxos.wire.stored;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Register;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.InstanceId;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a snapshot that precede the state machine's bytes. The header comes first, followed by the
 * configurations and then the sessions. The header specifies how many configurations and sessions there are. Each
 * session is followed by its cached results.
 */
public sealed interface SnapshotPart {

    /**
     * The first part of a snapshot.
     *
     * @param slot the last executed slot
     * @param logTimeMillis the log time after that slot, in milliseconds since 1970
     * @param writtenMillis when the snapshot was written, by the writer's clock; informational only
     * @param configurations the number of configurations that follow, at least one
     * @param sessions the number of sessions that follow the configurations
     * @param levels the cluster's {@link FeatureLevels}, which all members support
     * @param register the membership state at that slot; null if the members are still the initial ones
     * @param instanceId the {@link InstanceId} of the cluster that wrote the snapshot
     * @param metadata the encoded {@link StoredMetadata}; empty if there is none
     */
    record Header(
            long slot,
            long logTimeMillis,
            long writtenMillis,
            int configurations,
            int sessions,
            FeatureLevels levels,
            @Nullable Register register,
            long instanceId,
            Bytes metadata)
            implements SnapshotPart {
        /** Creates a header without metadata. */
        public Header(
                long slot,
                long logTimeMillis,
                long writtenMillis,
                int configurations,
                int sessions,
                FeatureLevels levels,
                @Nullable Register register,
                long instanceId) {
            this(
                    slot,
                    logTimeMillis,
                    writtenMillis,
                    configurations,
                    sessions,
                    levels,
                    register,
                    instanceId,
                    Bytes.EMPTY);
        }

        /** Creates the header of a snapshot whose instance id is unknown. */
        public Header(
                long slot,
                long logTimeMillis,
                long writtenMillis,
                int configurations,
                int sessions,
                FeatureLevels levels,
                @Nullable Register register) {
            this(slot, logTimeMillis, writtenMillis, configurations, sessions, levels, register, InstanceId.UNKNOWN);
        }
    }

    /**
     * The members that decide the slots after the snapshot.
     *
     * @param firstSlot the first slot to which this configuration applies; the configuration applies until the next
     *     configuration begins
     * @param bootstrapConfig the members and quorums, in the form of a bootstrap configuration
     */
    record Configuration(long firstSlot, BootstrapConfig bootstrapConfig) implements SnapshotPart {}

    /**
     * One session. Sessions are ordered by last use, oldest first.
     *
     * @param id the session id
     * @param lastUseMillis when the session was last used, in log time
     * @param floor the lowest sequence number that may still be pending
     * @param results the number of cached results that follow
     */
    record Session(long id, long lastUseMillis, long floor, int results) implements SnapshotPart {}

    /**
     * A cached result of a session. Results are in ascending order of sequence number.
     *
     * @param sequence the command's sequence number
     */
    record CachedResult(long sequence, Bytes result) implements SnapshotPart {}
}
