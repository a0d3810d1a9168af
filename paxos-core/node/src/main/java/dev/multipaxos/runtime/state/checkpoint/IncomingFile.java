package dev.multipaxos.runtime.state.checkpoint;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.util.Directories;
import dev.multipaxos.util.FileChanges;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.util.OwnerOnly;
import dev.multipaxos.wire.stored.CheckpointManifest;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Iterator;

/**
 * Obtains one file of an incoming checkpoint. This class first looks for a local file with the same content, among the
 * files of an earlier transfer and those of the state machine's store. If there is none, it resumes or starts a
 * download. Owned by the transfer thread.
 */
final class IncomingFile {
    private static final OneLineLog LOG = NodeLog.of(IncomingFile.class);

    /** A download is fsynced in steps of this size, because one large fsync would delay the journal's fsyncs. */
    private static final long SYNC_BYTES = 8 << 20;

    /** The progress of a file. */
    enum State {
        /** A complete local file is being hashed. */
        COMPARING,
        /** The part that an earlier transfer has downloaded is being hashed. */
        RESUMING,
        FETCHING,
        COMPLETE,
        /** The downloaded file does not have the expected hash. */
        CORRUPT
    }

    private final CheckpointManifest.Item item;
    private final Path target;
    private final Path partial;
    private final LocalFiles local;
    private final Iterator<Path> candidates;
    private Path compared;
    private ContentDigest digest = new ContentDigest();
    private State state = State.COMPARING;
    private boolean isResumed;

    IncomingFile(CheckpointManifest.Item item, CheckpointLayout layout, LocalFiles local) throws IOException {
        this.item = item;
        this.target = layout.prepare(item);
        this.partial = layout.partial(item);
        this.local = local;
        this.candidates = local.candidates(item).iterator();
        this.compared = target;
        if (!Files.isRegularFile(target) || Files.size(target) != item.bytes()) {
            tryNextSource();
        }
    }

    State state() {
        return state;
    }

    /** {@return how many bytes of the file are present} */
    long position() {
        return state == State.COMPARING ? 0 : digest.bytes();
    }

    long bytes() {
        return item.bytes();
    }

    int crc() {
        return digest.crc();
    }

    /**
     * Tries the next local file that may have the wanted content, or downloads the file if none is left. A local file
     * is hard-linked before it is hashed, so that its data remains even if the storage engine deletes the original.
     */
    private void tryNextSource() throws IOException {
        digest = new ContentDigest();
        Directories.delete(target);
        while (candidates.hasNext()) {
            compared = candidates.next();
            try {
                Directories.linkOrCopy(compared, target);
                return;
            } catch (NoSuchFileException e) {
                LOG.debug("{} cannot be reused, because the store has deleted it", compared);
            }
        }
        isResumed = Files.exists(partial) && Files.size(partial) <= item.bytes();
        if (isResumed) {
            state = State.RESUMING;
        } else {
            FileChanges.deleteIfExists(partial);
            OwnerOnly.createFile(partial);
            fetchRest();
        }
    }

    /** Hashes the next few megabytes of a local file, in the states {@code COMPARING} and {@code RESUMING}. */
    void readLocal() throws IOException {
        if (digest.continueWith(state == State.COMPARING ? target : partial)) {
            return;
        } else if (state == State.RESUMING) {
            fetchRest();
            return;
        }
        Bytes hash = digest.finish();
        local.hashed(compared, hash);
        if (hash.equals(item.sha256())) {
            state = State.COMPLETE;
        } else {
            tryNextSource();
        }
    }

    /** Appends downloaded bytes, in the state {@code FETCHING}. Bytes after the end of the file are ignored. */
    void write(byte[] source, int offset, int length) throws IOException {
        int count = (int) Math.min(length, item.bytes() - digest.bytes());
        try (FileOutputStream out = OwnerOnly.append(partial)) {
            out.write(source, offset, count);
            if (digest.bytes() % SYNC_BYTES + count >= SYNC_BYTES) {
                out.getChannel().force(false);
            }
        }
        digest.update(source, offset, count);
        fetchRest();
    }

    private void fetchRest() throws IOException {
        if (digest.bytes() < item.bytes()) {
            state = State.FETCHING;
        } else if (digest.finish().equals(item.sha256())) {
            FileChanges.move(partial, target);
            state = State.COMPLETE;
        } else {
            FileChanges.delete(partial);
            state = State.CORRUPT;
            if (isResumed) { // Retry from the start: a power loss may have corrupted the part downloaded earlier.
                tryNextSource();
            }
        }
    }
}
