package dev.multipaxos.operator.backup;

import dev.multipaxos.PaxosException;
import dev.multipaxos.operator.BackupResult;
import dev.multipaxos.operator.format.PrivateFiles;
import dev.multipaxos.operator.format.SyncedOutput;
import dev.multipaxos.operator.remote.AdminClient;
import dev.multipaxos.operator.remote.ClusterProbe;
import dev.multipaxos.wire.stored.BackupHeader;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Takes one full backup. */
public interface BackupWriter {

    /**
     * A finished backup.
     *
     * @param missedMoment why the attempt to capture all groups at one moment has failed; empty if none has
     */
    public record Taken(BackupHeader header, BackupResult result, String missedMoment) {}

    /**
     * Writes the backup.
     *
     * @param file the file that {@code out} writes to, which may be truncated to start over; null if the stream cannot
     *     be rewound
     * @param lease keeps what the backup has yet to copy; the caller ends it
     */
    Taken write(OutputStream out, @Nullable FileChannel file, BackupLease lease) throws IOException;

    /** {@return the writer for the cluster or the group that the requests address} */
    static BackupWriter of(AdminClient requests, List<String> members, BackupSettings options) throws IOException {
        ClusterProbe probe = new ClusterProbe(requests.forGroup(null), members);
        boolean isOfHosts = isOfHosts(probe, requests);
        new ClearTextCheck(probe, options).run();
        return isOfHosts
                ? new HostBackupTask(probe, Objects.requireNonNullElse(requests.name(), ""), options, 1)
                : new BackupTask(probe, options);
    }

    /**
     * {@return whether the probe's cluster consists of hosts} Throws if the requests name a group but the cluster
     * consists of standalone nodes.
     */
    static boolean isOfHosts(ClusterProbe probe, AdminClient requests) throws IOException {
        probe.survey(id -> false, false);
        if (!probe.isCatalog() && requests.name() != null) {
            throw new PaxosException.InvalidConfiguration(
                    List.of("the members are standalone nodes, which have no named groups. Only hosts have them"));
        }
        return probe.isCatalog();
    }

    /** Writes a new file that only its owner can read, and makes its content durable. */
    default Taken toFile(Path file, BackupLease lease) throws IOException {
        try (FileChannel channel = PrivateFiles.create(file)) {
            Taken taken = write(new SyncedOutput(channel), channel, lease);
            channel.force(true);
            return taken;
        }
    }
}
