package dev.multipaxos.storage.disk;

import dev.multipaxos.util.FileErrors;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads a file with direct I/O. Each read fetches complete blocks of the file system from disk, even if the requested
 * range covers only part of a block.
 */
final class DirectFile implements DiskFile {
    /** The open option for direct I/O, or null if it is not used on this system, or this JDK has none. */
    static final @Nullable OpenOption DIRECT = FileSystemDisk.USES_DIRECT_IO ? direct() : null;

    /** The customary block size, used when the file system reports none. */
    private static final int BLOCK_BYTES_DEFAULT = 4096;

    /** File systems that accept the option for direct I/O but may still read from memory. */
    private static final Set<String> PRETENDING = Set.of("tmpfs", "ramfs", "zfs");

    private final FileChannel channel;
    private final int block;
    private final DiskBuffers.Pool buffers;

    /** Null unless a block is so large that no aligned one may fit into a shared buffer, as on network file systems. */
    private final @Nullable ByteBuffer ownBlock;

    private DirectFile(FileChannel channel, int block, DiskBuffers.Pool buffers, @Nullable ByteBuffer ownBlock) {
        this.channel = channel;
        this.block = block;
        this.buffers = buffers;
        this.ownBlock = ownBlock;
    }

    /**
     * Looks the option up by reflection, because the option is JDK-specific and may be missing, and because a direct
     * reference causes compiler warnings.
     */
    private static @Nullable OpenOption direct() {
        try {
            Class<?> options = Class.forName("com.sun.nio.file.ExtendedOpenOption");
            return (OpenOption) options.getField("DIRECT").get(null);
        } catch (ReflectiveOperationException e) {
            return null;
        }
    }

    /** {@return the file, or null if the file system does not support direct reads} */
    static @Nullable DirectFile open(Path path, DiskBuffers.Pool buffers) throws IOException {
        OpenOption direct = DIRECT;
        if (direct == null) {
            return null;
        }
        int block = BLOCK_BYTES_DEFAULT;
        try {
            FileStore store = Files.getFileStore(path);
            if (PRETENDING.contains(store.type())) {
                return null;
            }
            block = Math.toIntExact(store.getBlockSize());
        } catch (IOException | UnsupportedOperationException e) {
            // This happens in a chroot, which has no mount table. The default block size is then used; if it is wrong,
            // the first read fails.
        }
        ByteBuffer ownBlock = block > DiskBuffers.DIRECT_BYTES / 2 ? allocate(block) : null;
        FileChannel channel;
        try {
            channel = FileChannel.open(path, StandardOpenOption.READ, direct);
        } catch (IOException | UnsupportedOperationException e) {
            if (FileErrors.isProcessLimit(e)) {
                throw e;
            }
            // Check that direct I/O caused the failure. With any other cause, an ordinary open throws too.
            FileChannel.open(path, StandardOpenOption.READ).close();
            return null;
        }
        DirectFile file = new DirectFile(channel, block, buffers, ownBlock);
        if (file.refuses()) {
            channel.close();
            return null;
        }
        return file;
    }

    private static ByteBuffer allocate(int block) throws IOException {
        try {
            return ByteBuffer.allocateDirect(2 * block);
        } catch (OutOfMemoryError e) {
            throw new IOException("a direct read needs " + 2 * block + " bytes of direct memory", e);
        }
    }

    /** Returns whether a test read fails. Some file systems open a file for direct I/O and then reject reads. */
    private boolean refuses() {
        try {
            read(ByteBuffer.allocate(1), 0);
            return false;
        } catch (IOException e) {
            // The cause may be an unreadable first block rather than direct I/O. That error is not lost, because the
            // buffered read that follows fails too.
            return true;
        }
    }

    @Override
    public long size() throws IOException {
        return channel.size();
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
        ByteBuffer shared = buffers.acquire();
        try {
            return read(target, position, (ownBlock == null ? shared : ownBlock).alignedSlice(block));
        } finally {
            buffers.release(shared);
        }
    }

    private int read(ByteBuffer target, long position, ByteBuffer blocks) throws IOException {
        long from = position / block * block;
        int skipped = (int) (position - from);
        int wanted =
                (int) Math.min(blocks.capacity() / block, ((long) skipped + target.remaining() + block - 1) / block);
        blocks.clear().limit(wanted * block);
        int count = channel.read(blocks, from);
        if (count <= skipped) {
            return -1;
        }
        blocks.limit(Math.min(count, skipped + target.remaining())).position(skipped);
        int given = blocks.remaining();
        target.put(blocks);
        return given;
    }

    @Override
    public long write(ByteBuffer[] sources, long position) {
        throw new UnsupportedOperationException("opened for reading");
    }

    @Override
    public void truncate(long size) {
        throw new UnsupportedOperationException("opened for reading");
    }

    @Override
    public void sync(boolean metadata) {
        throw new UnsupportedOperationException("opened for reading");
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
