package dev.multipaxos.storage;

import dev.multipaxos.storage.directory.SpaceGauge;
import dev.multipaxos.storage.format.SegmentHeader;
import dev.multipaxos.storage.verify.Scrubber;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of a {@link FileStorage}.
 *
 * @param segmentBytes the size of new segments
 * @param warnBytes disk space counts as low if fewer bytes than this are free; 0 for a default that suits the volume
 *     ({@link SpaceGauge})
 * @param stopBytes the disk counts as full if fewer bytes than this are free; 0 for a default that suits the volume
 * @param scrubbing the schedule on which stored data is read to detect corruption
 * @param keys the encryption keys; null disables encryption
 * @param encryptionRequired whether files without encryption are refused
 * @param encryptedStores whether the state machines' own stores are declared to be encrypted by other means
 * @param clearStores whether stores in clear text are accepted although there are keys
 */
record Options(
        int segmentBytes,
        long warnBytes,
        long stopBytes,
        Scrubber.Schedule scrubbing,
        @Nullable StorageKeys keys,
        boolean encryptionRequired,
        boolean encryptedStores,
        boolean clearStores) {
    static final Options DEFAULT =
            new Options(FileStorage.SEGMENT_BYTES_DEFAULT, 0, 0, Scrubber.Schedule.DAILY, null, false, false, false);

    Options withSegmentBytes(int bytes) {
        if (bytes < FileStorage.SEGMENT_BYTES_MIN
                || bytes > FileStorage.SEGMENT_BYTES_MAX
                || bytes % SegmentHeader.COPY_BYTES != 0) {
            throw new IllegalArgumentException("segment size " + bytes + " bytes must be a multiple of "
                    + SegmentHeader.COPY_BYTES + " from " + FileStorage.SEGMENT_BYTES_MIN + " to "
                    + FileStorage.SEGMENT_BYTES_MAX);
        }
        return new Options(
                bytes, warnBytes, stopBytes, scrubbing, keys, encryptionRequired, encryptedStores, clearStores);
    }

    Options withSpace(long warn, long stop) {
        if (stop <= 0 || warn <= stop) {
            throw new IllegalArgumentException(
                    "stopBytes " + stop + " must be positive and warnBytes " + warn + " must be above it");
        }
        return new Options(segmentBytes, warn, stop, scrubbing, keys, encryptionRequired, encryptedStores, clearStores);
    }

    Options withScrub(long bytesPerSecond, Duration interval) {
        if (bytesPerSecond < 0 || interval.isNegative() || interval.isZero()) {
            throw new IllegalArgumentException("the scrub rate " + bytesPerSecond
                    + " (bytes per second) must not be negative, and the interval " + interval + " must be positive");
        }
        return withScrubbing(new Scrubber.Schedule(bytesPerSecond, interval));
    }

    Options withScrubbing(Scrubber.Schedule schedule) {
        return new Options(
                segmentBytes, warnBytes, stopBytes, schedule, keys, encryptionRequired, encryptedStores, clearStores);
    }

    Options withKeys(StorageKeys source) {
        return new Options(
                segmentBytes,
                warnBytes,
                stopBytes,
                scrubbing,
                source,
                encryptionRequired,
                encryptedStores,
                clearStores);
    }

    Options withEncryptionRequired() {
        if (keys == null) {
            throw new IllegalStateException(
                    "encryption is required, but the storage has no keys: create the storage with"
                            + " FileStorage.at(directory, keys)");
        }
        return new Options(segmentBytes, warnBytes, stopBytes, scrubbing, keys, true, encryptedStores, clearStores);
    }

    Options withEncryptedStores() {
        return new Options(segmentBytes, warnBytes, stopBytes, scrubbing, keys, encryptionRequired, true, clearStores);
    }

    Options withClearStores() {
        return new Options(
                segmentBytes, warnBytes, stopBytes, scrubbing, keys, encryptionRequired, encryptedStores, true);
    }
}
