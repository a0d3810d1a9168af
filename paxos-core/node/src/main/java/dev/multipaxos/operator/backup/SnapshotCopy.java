package dev.multipaxos.operator.backup;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.operator.format.BackupCipher;
import dev.multipaxos.operator.format.BackupOutput;
import dev.multipaxos.operator.remote.AdminClient;
import dev.multipaxos.operator.remote.ClusterProbe;
import dev.multipaxos.operator.remote.Waits;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.client.ClientMessage.AdminResponse;
import dev.multipaxos.wire.client.ClientMessage.Description;
import dev.multipaxos.wire.stored.BackupHeader;
import dev.multipaxos.wire.stored.SnapshotCodec;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Asks one member to take a snapshot, and copies the snapshot part by part. A failed request is retried until the
 * timeout.
 */
public final class SnapshotCopy {
    private static final long REPORT_MILLIS = 500;

    /** Thrown when a copy is aborted. The bytes written so far are unusable, but another attempt may succeed. */
    static final class CopyAborted extends IOException {
        private static final long serialVersionUID = 1;

        CopyAborted(String why, @Nullable Throwable cause) {
            super(why, cause);
        }
    }

    /**
     * Identifies the state to copy.
     *
     * @param member the member's address
     * @param slot a slot that the member has executed and that the snapshot must include
     * @param startMillis the time at which the backup began
     * @param isStale false if a quorum has confirmed that the log up to {@code slot} includes every command
     *     acknowledged before the backup began
     */
    public record Source(String member, long slot, long startMillis, boolean isStale) {}

    private final ClusterProbe probe;
    private final AdminClient requests;
    private final Source source;
    private final String member;
    private final BackupLease lease;
    private final Consumer<String> progress;
    private boolean hasWritten;

    public SnapshotCopy(ClusterProbe probe, Source source, BackupLease lease, Consumer<String> progress) {
        this.lease = lease;
        this.progress = progress;
        this.probe = probe;
        this.requests = probe.requests();
        this.source = source;
        this.member = source.member();
    }

    /** {@return whether the stream has received any bytes} */
    boolean hasWritten() {
        return hasWritten;
    }

    /** Writes the backup. {@return the header of the backup, without the encryption parameters} */
    public BackupHeader write(OutputStream out, BackupCipher.@Nullable Key key) throws IOException {
        AdminResponse id = awaitSnapshot();
        SnapshotDownload download = new SnapshotDownload(requests, lease, member, id);
        Bytes first = download.read();
        Description cluster = Waits.await(probe.identify(member));
        BackupHeader header = new BackupHeader(
                false,
                BootstrapConfigCodec.decode(cluster.bootstrapRecord()),
                cluster.node(),
                id.slot(),
                logTimeMillis(first),
                source.startMillis(),
                cluster.contacts(),
                source.isStale(),
                probe.instanceId(),
                null);
        hasWritten = true;
        BackupOutput backup = new BackupOutput(out, header, key);
        backup.write(first);
        while (!download.isDone()) {
            progress.accept(
                    "copied " + (download.offset() >> 20) + " of " + (download.bytes() >> 20) + " MiB from " + member);
            backup.write(download.read());
        }
        backup.end();
        return header;
    }

    private AdminResponse awaitSnapshot() throws IOException {
        CompletableFuture<AdminResponse> id = requests.snapshot(member, source.slot());
        while (!id.isDone()) {
            progress.accept(member + " is taking a snapshot");
            Waits.awaitAtMost(id, TimeUnit.MILLISECONDS.toNanos(REPORT_MILLIS));
        }
        return Waits.await(id);
    }

    private long logTimeMillis(Bytes first) throws CopyAborted {
        try {
            return SnapshotCodec.readHeader(new ByteArrayInputStream(first.array(), first.offset(), first.length()))
                    .logTimeMillis();
        } catch (IOException e) {
            throw new CopyAborted(member + ": its snapshot cannot be read: " + e.getMessage(), e);
        }
    }
}
