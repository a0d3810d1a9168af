package dev.multipaxos.operator.backup;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.operator.BackupKeys;
import dev.multipaxos.operator.FollowListener;
import dev.multipaxos.operator.format.BackupCipher;
import dev.multipaxos.operator.format.BackupDirectory;
import dev.multipaxos.operator.format.BackupOutput;
import dev.multipaxos.operator.format.BackupProgress;
import dev.multipaxos.operator.format.PrivateFiles;
import dev.multipaxos.operator.remote.ClusterProbe;
import dev.multipaxos.wire.stored.BackupHeader;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Appends parts (runs of consecutive slots) to the log files of a {@link BackupDirectory}. Owned by one thread. */
public final class LogFileWriter implements Closeable {
    private static final long FILE_BYTES = 64 << 20;

    private final BackupDirectory directory;
    private final ClusterProbe probe;
    private final @Nullable BackupKeys keys;
    private final List<Path> written = new ArrayList<>(); // The files that this run wrote after the newest backup.
    private BackupCipher.@Nullable Key key; // The key of the current file.
    private @Nullable FileChannel file; // This is null until the next part arrives.
    private @Nullable BackupOutput log;
    private @Nullable BackupProgress stored;

    LogFileWriter(BackupDirectory directory, ClusterProbe probe, @Nullable BackupKeys keys) throws IOException {
        this.directory = directory;
        this.probe = probe;
        this.keys = keys;
        this.key = BackupCipher.Key.current(keys);
    }

    String keyId() {
        return key == null ? "" : key.id();
    }

    /** Appends the slots from {@code first} to {@code last}, and makes them durable. */
    void append(BackupHeader backup, long first, long last, Bytes part) throws IOException {
        BackupOutput to = log;
        FileChannel channel = file;
        if (to == null || channel == null) {
            key = BackupCipher.Key.current(keys);
            channel = PrivateFiles.create(directory.log(first));
            file = channel;
            written.add(directory.log(first));
            PrivateFiles.syncParent(directory.log(first));
            to = new BackupOutput(
                    Channels.newOutputStream(channel),
                    backup.forLog(first, System.currentTimeMillis(), probe.instanceId()),
                    key);
            log = to;
        }
        to.writeLog(part, last);
        channel.force(false);
        if (channel.position() >= FILE_BYTES) {
            close();
        }
    }

    void storeProgress(BackupHeader backup, BackupProgress progress) throws IOException {
        if (!progress.equals(stored)) {
            progress.write(directory, backup, probe.instanceId(), key);
            stored = progress;
        }
    }

    /**
     * Checks whether the newest backup, or a log file that follows it, has been deleted. The current state cannot be
     * restored without all of these files, so the caller must then take a new backup.
     */
    boolean reportDeletedFile(BackupHeader newest, FollowListener listener) throws IOException {
        written.removeIf(path -> BackupDirectory.slotOf(path) <= newest.slot());
        Optional<Path> missing = directory.hasBackup(newest.slot())
                ? written.stream().filter(Files::notExists).findFirst()
                : Optional.of(directory.backup(newest.slot()));
        missing.ifPresent(
                path -> listener.event("WARNING: " + path + " has disappeared, so a new backup will be taken"));
        return missing.isPresent();
    }

    /**
     * Closes the current file, and forgets the files written so far. Called when a restore will start from a new
     * backup, and so no longer needs those files.
     */
    void startOver() throws IOException {
        written.clear();
        close();
    }

    /** Closes the current file. The next part starts a new file. */
    @Override
    public void close() throws IOException {
        FileChannel channel = file;
        file = null;
        log = null;
        if (channel != null) {
            channel.close();
        }
    }
}
