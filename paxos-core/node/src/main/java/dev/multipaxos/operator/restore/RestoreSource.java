package dev.multipaxos.operator.restore;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Record;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfigCodec;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The source of a restore. It provides a cluster's chosen history up to some slot, in the form of a snapshot and the
 * log that follows the snapshot.
 */
public interface RestoreSource extends Closeable {

    /** Receives the chosen slots in order. */
    public interface Visitor {
        /** {@return whether to continue with the next slot} */
        boolean chosen(Record.Chosen slot) throws IOException;
    }

    /** Receives consecutive parts of a snapshot. */
    interface SnapshotSink {
        void accept(Bytes part) throws IOException;
    }

    /** {@return the cluster's bootstrap configuration} */
    BootstrapConfig bootstrapConfig();

    /** {@return the id of the member that the data comes from} */
    int node();

    /** {@return whether some slots may count as chosen only because this member voted for them} */
    boolean isRescued();

    /**
     * {@return the last slot of the snapshot; 0 if there is no snapshot, in which case the log begins with the first
     * slot}
     */
    long snapshotSlot();

    /** {@return the log time after the last slot of the snapshot} */
    long snapshotTimeMillis();

    /**
     * {@return the snapshot's content from its start, or null if there is no snapshot} The caller closes the stream.
     */
    @Nullable
    InputStream snapshot() throws IOException;

    /**
     * Passes on the rest of the snapshot, if {@link #snapshot} ends after the sessions. That is the case if the state
     * machine's data comes from its store.
     */
    default void continueSnapshot(SnapshotSink sink) throws IOException {}

    /**
     * Passes the slots after the snapshot to the visitor, up to the first gap. This method may be called repeatedly.
     */
    void log(Visitor visitor) throws IOException;

    /**
     * {@return a human-readable description of the missing slots, or an empty string} The result is valid after {@link
     * #log} has reached the end of the log.
     */
    String missing();

    /** {@return other warnings for the operator} The result is valid after a call to {@link #log}. */
    List<String> warnings();

    /**
     * {@return the time up to which this source is complete} Unless slots are {@link #missing}, the source includes
     * every command that was acknowledged before this time.
     */
    default long completeMillis() {
        return 0;
    }

    /** {@return the id of the cluster} */
    default long cluster() {
        return BootstrapConfigCodec.clusterId(bootstrapConfig());
    }

    /** {@return the content of the snapshot, which must exist} The caller closes the stream. */
    default InputStream bufferedSnapshot() throws IOException {
        return new BufferedInputStream(Objects.requireNonNull(snapshot()));
    }

    /** {@return the last slot that is within the limits} */
    default RestorePoint findEnd(long upToSlot, long upToMillis) throws IOException {
        RestorePoint end = new RestorePoint(upToSlot, upToMillis);
        end.startAfter(snapshotSlot(), snapshotTimeMillis());
        if (!end.isReached()) {
            log(end);
        }
        return end;
    }

    /**
     * Visits the slots up to {@code last}, which an earlier pass over the log has found. If a backup directory is in
     * use, files may have been added or deleted since then. Added slots are ignored, and missing slots cause an
     * exception.
     */
    default void logUpTo(long last, Visitor visitor) throws IOException {
        long[] shown = {snapshotSlot()};
        if (shown[0] < last) {
            log(next -> {
                shown[0] = next.slot();
                return visitor.chosen(next) && next.slot() < last;
            });
        }
        if (shown[0] < last) {
            throw new IOException("slot " + (shown[0] + 1) + " has disappeared from the backup during the restore");
        }
    }

    /** {@return a stream whose {@code close} method closes the given resource} */
    static InputStream closing(InputStream in, Closeable resource) {
        return new FilterInputStream(in) {
            @Override
            public void close() throws IOException {
                resource.close();
            }
        };
    }
}
