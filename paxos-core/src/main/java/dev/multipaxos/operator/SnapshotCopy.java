package dev.multipaxos.operator;

import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.client.ClientMessage.Description;
import dev.multipaxos.wire.client.ClientMessage.Operate;
import dev.multipaxos.wire.client.ClientMessage.Operated;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.client.ClientMessage.Task;
import dev.multipaxos.wire.stored.BackupHeader;
import dev.multipaxos.wire.stored.SnapshotCodec;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Asks one member to take a snapshot, and copies the snapshot part by part. A failed request is retried until the
 * timeout.
 */
final class SnapshotCopy {
    private static final int PART_BYTES = 2 << 20;
    private static final long PAUSE_MILLIS = 20;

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
     * @param begunMillis the time at which the backup began
     * @param isStale false if a quorum has confirmed that the log up to {@code slot} includes every command
     *     acknowledged before the backup began
     */
    record Source(String member, long slot, long begunMillis, boolean isStale) {}

    private final ClusterProbe probe;
    private final MemberRequests requests;
    private final Source source;
    private final String member;
    private boolean hasWritten;

    SnapshotCopy(ClusterProbe probe, Source source) {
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
    BackupHeader write(OutputStream out, BackupCipher.@Nullable Key key) throws IOException {
        Operated id = Waits.await(requests.snapshot(member, source.slot()));
        Parts parts = new Parts(requests, member, id);
        Bytes first = parts.read(0);
        Description cluster = Waits.await(probe.identify(member));
        BackupHeader header = new BackupHeader(
                false,
                BootstrapConfigCodec.decode(cluster.foundingRecord()),
                cluster.node(),
                id.slot(),
                logTimeMillis(first),
                source.begunMillis(),
                cluster.contacts(),
                source.isStale(),
                probe.instanceId(),
                null);
        hasWritten = true;
        BackupOutput backup = new BackupOutput(out, header, key);
        parts.copy(first, (part, isFirst, isLast) -> backup.write(part));
        backup.end();
        return header;
    }

    private long logTimeMillis(Bytes first) throws CopyAborted {
        try {
            return SnapshotCodec.readHeader(new ByteArrayInputStream(first.array(), first.offset(), first.length()))
                    .logTimeMillis();
        } catch (IOException e) {
            throw new CopyAborted(member + ": its snapshot cannot be read: " + e.getMessage(), e);
        }
    }

    static Operate partRequest(Operated id, long offset) {
        return new Operate(1, Task.SNAPSHOT_PART, 0, id.slot(), id.bytes(), id.checksum(), offset, PART_BYTES);
    }

    /** Receives the parts of a snapshot. The last part is passed only if the whole snapshot matches its checksum. */
    interface PartVisitor {
        void accept(Bytes part, boolean isFirst, boolean isLast) throws IOException;
    }

    /** The snapshot with the given id on a member. */
    record Parts(MemberRequests requests, String member, Operated id) {

        /** Copies the snapshot. {@code first} is its first part, or null if that has not been read yet. */
        void copy(@Nullable Bytes first, PartVisitor visitor) throws IOException {
            CRC32C checksum = new CRC32C();
            long offset = 0;
            do {
                Bytes part = offset == 0 && first != null ? first : read(offset);
                checksum.update(part.array(), part.offset(), part.length());
                long end = offset + part.length();
                if (part.length() == 0
                        || end > id.bytes()
                        || (end == id.bytes() && (int) checksum.getValue() != id.checksum())) {
                    throw new CopyAborted(member + ": the copied snapshot does not match its checksum", null);
                }
                visitor.accept(part, offset == 0, end == id.bytes());
                offset = end;
            } while (offset < id.bytes());
        }

        Bytes read(long offset) throws IOException {
            if (offset == id.bytes()) {
                return Bytes.EMPTY;
            }
            Operate request = partRequest(id, offset);
            long begun = System.nanoTime();
            long responded = begun;
            while (true) {
                try {
                    Operated response = Waits.await(requests.send(member, request));
                    responded = System.nanoTime();
                    if (response.status() == Status.OK) {
                        return response.body();
                    } else if (response.status() != Status.OVERLOADED
                            || responded - begun > requests.snapshotTimeout().toNanos()) {
                        throw copyAborted(offset, MemberRequests.reason(response));
                    }
                    Waits.pause(PAUSE_MILLIS);
                } catch (PaxosException.Unavailable e) {
                    if (System.nanoTime() - responded >= requests.timeout().toNanos()) {
                        throw copyAborted(offset, Waits.reason(member, e));
                    }
                    Waits.pause(MemberRequests.RETRY_MILLIS);
                }
            }
        }

        private CopyAborted copyAborted(long offset, String why) {
            return new CopyAborted(
                    member + ": the copy was interrupted after " + offset + " of " + id.bytes() + " bytes: " + why,
                    null);
        }
    }
}
