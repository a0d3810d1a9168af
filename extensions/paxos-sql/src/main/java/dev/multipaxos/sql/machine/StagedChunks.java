package dev.multipaxos.sql.machine;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.multipaxos.sql.effects.EffectApplier;
import dev.multipaxos.sql.proto.SqlProto.Chunk;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.StatementCache;
import dev.multipaxos.sql.store.DatabaseFiles;
import dev.multipaxos.util.FileErrors;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.util.OwnerOnly;
import dev.multipaxos.util.Threads;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The chunks that have arrived since the last batch was applied, in a temporary file. The file is never synced, and the
 * next start deletes it: the slots of staged chunks are not reported as durable, so the node executes them again.
 * Thread-safe. A failure of the file is an {@link UncheckedIOException}.
 */
final class StagedChunks {
    private static final OneLineLog LOG = OneLineLog.of(StagedChunks.class);

    /** A larger file is deleted in the background, because the file system needs time to free its blocks. */
    private static final long SMALL_FILE_BYTES = 16 << 20;

    private record Key(long id, int index) {}

    private record Place(long position, int bytes) {}

    private final DatabaseFiles files;
    private final Map<Key, Place> places = new LinkedHashMap<>();
    private @Nullable ChunkFile file; // null if there are no chunks
    private long filesCreated;
    private @Nullable Thread deleter;

    StagedChunks(DatabaseFiles files) {
        this.files = files;
    }

    synchronized boolean has(long id, int index) {
        return places.containsKey(new Key(id, index));
    }

    /** Adds a chunk, which replaces an earlier one with the same id and index. */
    synchronized void add(Chunk chunk) {
        if (file == null) {
            file = new ChunkFile(files.directory().resolve("chunks-" + ++filesCreated + ".tmp"));
        }
        places.put(new Key(chunk.getId(), chunk.getIndex()), file.append(chunk.getEffects()));
    }

    /** {@return the effects of a chunk; null if it is not staged} */
    synchronized @Nullable ByteString read(long id, int index) {
        Place place = places.get(new Key(id, index));
        return file == null || place == null ? null : file.read(place);
    }

    /** {@return the chunks that are staged now} The view keeps them until it is closed. */
    synchronized View view() {
        if (file != null) {
            file.retain();
        }
        return new View(file, new LinkedHashMap<>(places));
    }

    /** Discards all chunks. */
    synchronized void clear() {
        ChunkFile old = file;
        file = null;
        places.clear();
        if (old != null && old.bytes <= SMALL_FILE_BYTES) {
            old.release();
        } else if (old != null) {
            awaitDeletion();
            deleter = new Thread(old::release, "paxos-sql-delete");
            deleter.setDaemon(true);
            deleter.start();
        }
    }

    synchronized void awaitDeletion() {
        if (deleter != null) {
            Threads.join(deleter);
        }
    }

    /** The chunks that were staged at one moment. Any one thread may use a view. */
    static final class View implements AutoCloseable {
        private final Map<Key, Place> places;
        private @Nullable ChunkFile file; // null if there are no chunks, or the view is closed

        private View(@Nullable ChunkFile file, Map<Key, Place> places) {
            this.file = file;
            this.places = places;
        }

        /** {@return the effects of a chunk; null if it was not staged} */
        synchronized @Nullable ByteString read(long id, int index) {
            Place place = places.get(new Key(id, index));
            if (place != null && file == null) {
                throw new IllegalStateException("the view of the staged chunks is closed");
            }
            return file == null || place == null ? null : file.read(place);
        }

        /** Stores the chunks in a database file that has no other connection. */
        void insertInto(Path copy) throws SQLException {
            if (!places.isEmpty()) {
                try (Connection connection = Connections.loader(copy)) {
                    Connections.run(connection, "BEGIN");
                    insertInto(new StatementCache(connection));
                    Connections.run(connection, "COMMIT");
                }
            }
        }

        /** Stores the chunks in a database, inside its open transaction. */
        void insertInto(StatementCache database) throws SQLException {
            for (Key key : places.keySet()) {
                EffectApplier.storeChunk(
                        database, key.id(), key.index(), Objects.requireNonNull(read(key.id(), key.index())));
            }
        }

        @Override
        public synchronized void close() {
            if (file != null) {
                file.release();
                file = null;
            }
        }
    }

    /** A file that only grows, and is deleted when its last user releases it. An interrupt does not close it. */
    private final class ChunkFile {
        private final Path path;
        private final RandomAccessFile content;
        private volatile long bytes;
        private int users = 1;

        ChunkFile(Path path) {
            this.path = path;
            try {
                content = OwnerOnly.openRandomAccess(OwnerOnly.createFile(path));
            } catch (IOException e) {
                throw failed(path, e);
            }
        }

        synchronized Place append(ByteString effects) {
            Place place = new Place(bytes, effects.size());
            try {
                content.seek(place.position());
                content.write(effects.toByteArray());
            } catch (IOException e) {
                throw failed(path, e);
            }
            bytes = place.position() + place.bytes();
            return place;
        }

        synchronized ByteString read(Place place) {
            byte[] effects = new byte[place.bytes()];
            try {
                content.seek(place.position());
                content.readFully(effects);
            } catch (IOException e) {
                throw failed(path, e);
            }
            return UnsafeByteOperations.unsafeWrap(effects);
        }

        synchronized void retain() {
            users++;
        }

        synchronized void release() {
            if (--users == 0) {
                try {
                    content.close();
                } catch (IOException e) {
                    LOG.debug("cannot close {}", path, e);
                }
                files.discard(path);
            }
        }
    }

    private static UncheckedIOException failed(Path path, IOException e) {
        return new UncheckedIOException(
                "a large transaction cannot be staged in " + path + ": " + e + ". "
                        + FileErrors.remedy(
                                e, "Check the disk's free space and permissions. Then start the member again"),
                e);
    }
}
