package dev.multipaxos.operator;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Value;
import dev.multipaxos.operator.format.BackupCipher;
import dev.multipaxos.operator.format.BackupDirectory;
import dev.multipaxos.operator.format.BackupOutput;
import dev.multipaxos.operator.format.BackupProgress;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfig.InitialMember;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.InstanceId;
import dev.multipaxos.wire.stored.BackupHeader;
import dev.multipaxos.wire.stored.LogPart;
import dev.multipaxos.wire.stored.SnapshotCodec;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongFunction;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/** Writes the files of a backup directory without running a cluster. The log time of slot N is N seconds. */
record SampleBackups(BackupDirectory directory, @Nullable BackupKeys keys) {
    static final String SECRET = "card 4000-1234";
    static final BootstrapConfig FOUNDING =
            new BootstrapConfig(1, 1024, 1 << 20, 4 << 20, "majority", 1, 1, List.of(new InitialMember(1, "db1:7001")));

    /** A single key, in which every byte has the same value. */
    record OneKey(String current, int filling, boolean requiresEncryption) implements BackupKeys {
        @Override
        public @Nullable SecretKey key(String id) {
            byte[] bytes = new byte[32];
            Arrays.fill(bytes, (byte) filling);
            return id.equals(current) ? new SecretKeySpec(bytes, "AES") : null;
        }
    }

    private static BackupHeader header(boolean isLog, long slot) {
        return new BackupHeader(
                isLog,
                FOUNDING,
                1,
                slot,
                isLog ? 0 : slot * 1_000,
                slot * 1_000 + 500,
                List.of(),
                false,
                InstanceId.UNKNOWN,
                null);
    }

    Path backup(long slot) throws IOException {
        try (OutputStream out = Files.newOutputStream(directory.backup(slot))) {
            BackupOutput backup = new BackupOutput(out, header(false, slot), BackupCipher.Key.current(keys));
            backup.write(SnapshotCodec.encode(
                    new SnapshotPart.Header(slot, slot * 1_000, 0, 1, 0, FeatureLevels.NONE, null)));
            backup.write(SnapshotCodec.encode(new SnapshotPart.Configuration(1, FOUNDING)));
            backup.write(Bytes.utf8(SECRET));
            backup.end();
        }
        return directory.backup(slot);
    }

    Path log(long first, long last) throws IOException {
        return log(first, last, slot -> new Value.Batch(slot * 1_000, Commands.encode(List.of())));
    }

    /** Writes a log file with one part for each slot. */
    Path log(long first, long last, LongFunction<Value> values) throws IOException {
        try (OutputStream out = Files.newOutputStream(directory.log(first))) {
            BackupOutput log = new BackupOutput(out, header(true, first), BackupCipher.Key.current(keys));
            for (long slot = first; slot <= last; slot++) {
                log.writeLog(LogPart.encode(slot, List.of(values.apply(slot))), slot);
            }
        }
        return directory.log(first);
    }

    void progress(long slot, long completeMillis) throws IOException {
        new BackupProgress(slot, completeMillis)
                .write(directory, header(false, 1), InstanceId.UNKNOWN, BackupCipher.Key.current(keys));
    }

    /**
     * Writes backups of slots 10 and 20, and the log from slot 11 to 30. The directory records that the log is complete
     * up to the time 60 s after the epoch.
     */
    void all() throws IOException {
        backup(10);
        log(11, 20);
        backup(20);
        log(21, 30);
        progress(30, 60_000);
    }
}
