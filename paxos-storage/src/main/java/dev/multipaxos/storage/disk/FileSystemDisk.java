package dev.multipaxos.storage.disk;

import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A directory of the operating system, through {@link FileChannel}. Nothing is mapped: an I/O error must be an exception. */
public final class FileSystemDisk implements Disk {

    /** A larger piece would make the JDK keep a direct buffer of that size for each thread. */
    private static final int PIECE_BYTES = 256 * 1024;

    /**
     * With the real path behind it the name of a system property that is there while this process has a directory locked. A lock of the
     * operating system does not hold inside one process, and closing any channel to the lock file drops it: so a second attempt must not
     * even open the file. Properties are what all class loaders share; two of them may have loaded this class.
     */
    private static final String LOCKED = "dev.multipaxos.storage.locked:";

    /** Channels that must not be closed, nor collected, while the process lives: see {@link #isTaken}. */
    private static final List<FileChannel> KEPT = new ArrayList<>();

    private final Path directory;

    /** Null until it is needed; to find out, the table of mounts has to be read. */
    private @Nullable Boolean suitsDirectWrites; // guarded by this

    private @Nullable DirectWrites journal; // the last one; guarded by this

    /**
     * Stands for a directory; touches nothing yet.
     *
     * @param directory the directory, which may not exist yet
     */
    public FileSystemDisk(Path directory) {
        this.directory = directory.toAbsolutePath();
    }

    @Override
    public void createDirectory() throws IOException {
        List<Path> missing = new ArrayList<>();
        for (Path path = directory; path != null && !Files.isDirectory(path); path = path.getParent()) {
            missing.add(0, path);
        }
        for (Path path : missing) {
            Files.createDirectories(path); // another process may be making the same one
            Path parent = path.getParent();
            if (parent != null) {
                syncDirectory(parent);
            }
        }
    }

    @Override
    public List<String> list() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> file.getFileName().toString()).sorted().toList();
        }
    }

    @Override
    public DiskFile create(String name) throws IOException {
        return new ChannelFile(FileChannel.open(
                directory.resolve(name),
                StandardOpenOption.CREATE_NEW,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE));
    }

    @Override
    public DiskFile open(String name, boolean writable) throws IOException {
        Path file = directory.resolve(name);
        return new ChannelFile(
                writable
                        ? FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)
                        : FileChannel.open(file, StandardOpenOption.READ));
    }

    @Override
    public @Nullable DiskFile openPastCache(String name) throws IOException {
        return DirectFile.open(directory.resolve(name));
    }

    @Override
    public synchronized DiskFile forJournal(String name, DiskFile open) throws IOException {
        if (suitsDirectWrites == null) {
            suitsDirectWrites = DirectWrites.suits(directory);
        }
        DirectWrites direct = suitsDirectWrites ? DirectWrites.open(directory.resolve(name), journal) : null;
        if (direct == null) {
            return open;
        }
        journal = direct;
        try {
            open.close();
        } catch (IOException e) {
            direct.close();
            throw e;
        }
        return direct;
    }

    @Override
    public void rename(String from, String to) throws IOException {
        Files.move(
                directory.resolve(from),
                directory.resolve(to),
                StandardCopyOption.ATOMIC_MOVE,
                StandardCopyOption.REPLACE_EXISTING);
    }

    @Override
    public void delete(String name) throws IOException {
        Files.delete(directory.resolve(name));
    }

    @Override
    public void syncDirectory() throws IOException {
        syncDirectory(directory);
    }

    /** Windows, which has no POSIX attributes, opens no directory; its file systems keep a journal of names themselves. */
    private static void syncDirectory(Path path) throws IOException {
        if (path.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
                channel.force(true);
            }
        }
    }

    @Override
    public @Nullable Closeable lock(String name) throws IOException {
        String mark = LOCKED + directory.toRealPath();
        if (System.getProperties().putIfAbsent(mark, "true") != null) {
            return null;
        }
        FileChannel channel = null;
        try {
            channel = FileChannel.open(
                    directory.resolve(name),
                    StandardOpenOption.CREATE,
                    StandardOpenOption.READ,
                    StandardOpenOption.WRITE);
            if (isTaken(channel, false)) {
                channel = null;
            }
        } finally {
            if (channel == null) {
                System.clearProperty(mark);
            }
        }
        FileChannel held = channel;
        return held == null ? null : () -> release(mark, held);
    }

    /** Locks a file, or finds that somebody else has done so; then, or if it fails, the channel is done with. */
    private static boolean isTaken(FileChannel channel, boolean shared) throws IOException {
        boolean done = false;
        try {
            done = channel.tryLock(0, Long.MAX_VALUE, shared) != null;
            return !done;
        } catch (OverlappingFileLockException e) {
            // Held by this process, though the mark is gone or another version holds it: closing our channel would drop
            // its lock.
            synchronized (KEPT) {
                KEPT.add(channel);
            }
            done = true;
            return true;
        } finally {
            if (!done) {
                channel.close();
            }
        }
    }

    @Override
    public boolean isLocked(String name) throws IOException {
        if (System.getProperty(LOCKED + directory.toRealPath()) != null) {
            return true;
        }
        Path file = directory.resolve(name);
        if (!Files.exists(file)) {
            return false;
        }
        FileChannel channel = FileChannel.open(file, StandardOpenOption.READ);
        if (isTaken(channel, true)) { // shared: it needs no right to write
            return true;
        }
        channel.close();
        return false;
    }

    private static void release(String mark, FileChannel channel) throws IOException {
        try {
            channel.close();
        } finally {
            System.clearProperty(mark);
        }
    }

    @Override
    public long usableBytes() throws IOException {
        return bytes(File::getUsableSpace);
    }

    @Override
    public long volumeBytes() throws IOException {
        return bytes(File::getTotalSpace);
    }

    /** Asks by the path: a {@link java.nio.file.FileStore} is found only where the table of mounts has it, and a chroot has none. */
    private long bytes(ToLongFunction<File> which) throws IOException {
        if (directory.getFileSystem() != FileSystems.getDefault()) {
            return Long.MAX_VALUE; // in memory, or in another file
        }
        File file = directory.toFile();
        long bytes = which.applyAsLong(file);
        if (bytes == 0 && file.getTotalSpace() == 0) {
            throw new IOException(directory + ": the file system does not say how large it is");
        }
        return bytes < 0 ? Long.MAX_VALUE : bytes; // more than fits into a long
    }

    @Override
    public String describe(String name) {
        return directory.resolve(name).toString();
    }

    private static final class ChannelFile implements DiskFile {
        private final FileChannel channel;

        ChannelFile(FileChannel channel) {
            this.channel = channel;
        }

        @Override
        public long size() throws IOException {
            return channel.size();
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            if (target.isDirect() || target.remaining() <= PIECE_BYTES) {
                return channel.read(target, position);
            }
            int limit = target.limit();
            try {
                target.limit(target.position() + PIECE_BYTES);
                return channel.read(target, position);
            } finally {
                target.limit(limit);
            }
        }

        @Override
        public long write(ByteBuffer[] sources, long position) throws IOException {
            channel.position(position);
            return channel.write(sources);
        }

        @Override
        public void truncate(long size) throws IOException {
            channel.truncate(size);
        }

        @Override
        public void force(boolean metadata) throws IOException {
            channel.force(metadata);
        }

        @Override
        public void close() throws IOException {
            channel.close();
        }
    }
}
