package dev.multipaxos.storage.disk;

import dev.multipaxos.util.OneLineLog;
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
 * Writes a file with direct I/O, for a caller that syncs every write and mostly writes sequentially ({@code
 * docs/decisions/0048}). With direct I/O, the file system accepts only whole pages. If a write covers only part of its
 * first or last page, the rest of that page is therefore rewritten unchanged, as the page cache would also do.
 *
 * <p>The file must consist of whole pages, and may be extended only by whole pages.
 */
final class DirectWrites implements DiskFile {
    private static final OneLineLog LOG = OneLineLog.of(DirectWrites.class);

    /**
     * The page size. The journal's first write to a page covers the whole page, so the page need not be read from disk.
     */
    private static final int PAGE_BYTES = DiskBuffers.PAGE_BYTES;

    /** File systems on which buffered reads are known to see direct writes. */
    private static final Set<String> COHERENT = Set.of("ext4", "xfs");

    private final FileChannel channel;
    private final DiskBuffers.Pool buffers;
    private final ByteBuffer last = ByteBuffer.allocate(PAGE_BYTES); // The page in which the last write ended.
    private long lastAt = -1; // The offset of that page, or -1 if no page is cached.

    private DirectWrites(FileChannel channel, DiskBuffers.Pool buffers) {
        this.channel = channel;
        this.buffers = buffers;
    }

    /** {@return whether files in the directory can be written with direct I/O} */
    static boolean suits(Path directory) {
        try {
            FileStore store = Files.getFileStore(directory);
            return COHERENT.contains(store.type()) && PAGE_BYTES % store.getBlockSize() == 0;
        } catch (IOException | UnsupportedOperationException e) {
            return false; // This happens in a chroot, which has no mount table.
        }
    }

    /** {@return the file, or null if it cannot be written with direct I/O} */
    static @Nullable DirectWrites open(Path path, DiskBuffers.Pool buffers) {
        OpenOption direct = DirectFile.DIRECT;
        if (direct == null) {
            return null;
        }
        ByteBuffer scratch = buffers.acquire();
        FileChannel channel = null;
        try {
            channel = FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE, direct);
            DirectWrites file = new DirectWrites(channel, buffers);
            // Make a test read, because some file systems accept the direct option and then reject I/O. The read also
            // checks that the last page is complete.
            file.known((channel.size() - 1) / PAGE_BYTES * PAGE_BYTES, scratch.slice(0, PAGE_BYTES));
            return file;
        } catch (IOException | UnsupportedOperationException e) {
            LOG.debug("{} is written through the page cache: {}", path, e.toString());
            closeUnused(channel);
            return null;
        } finally {
            buffers.release(scratch);
        }
    }

    private static void closeUnused(@Nullable FileChannel channel) {
        try {
            if (channel != null) {
                channel.close();
            }
        } catch (IOException e) {
            LOG.debug("an unused file could not be closed", e);
        }
    }

    @Override
    public long write(ByteBuffer[] sources, long position) throws IOException {
        ByteBuffer pages = buffers.acquire();
        try {
            return write(sources, position, pages);
        } finally {
            buffers.release(pages);
        }
    }

    private long write(ByteBuffer[] sources, long position, ByteBuffer pages) throws IOException {
        int skipped = (int) (position % PAGE_BYTES);
        long from = position - skipped;
        int end = (int) Math.min(skipped + DiskBuffers.remaining(sources), pages.capacity());
        if (end == skipped) {
            return 0;
        }
        int whole = (end + PAGE_BYTES - 1) / PAGE_BYTES * PAGE_BYTES;
        ByteBuffer lastPage = pages.slice(whole - PAGE_BYTES, PAGE_BYTES); // It is free until the end is filled in.
        if (skipped > 0) {
            pages.put(0, known(from, lastPage), 0, skipped);
        }
        if (end < whole) {
            pages.put(end, known(from + whole - PAGE_BYTES, lastPage), end % PAGE_BYTES, whole - end);
        }
        DiskBuffers.gather(sources, pages, skipped, end);
        lastAt = -1; // The file's content is unknown if the write fails.
        pages.limit(whole);
        while (pages.hasRemaining()) {
            int count = channel.write(pages, from + pages.position());
            if (count <= 0 || count % PAGE_BYTES != 0) {
                throw new IOException("a write of " + whole + " bytes at " + from + " ended after " + pages.position());
            }
        }
        last.put(0, pages, whole - PAGE_BYTES, PAGE_BYTES);
        lastAt = from + whole - PAGE_BYTES;
        return (long) end - skipped;
    }

    /**
     * {@return the page at the given offset} The page is read from disk, unless the last write ended in that page.
     *
     * @param scratch an aligned page of direct memory, which the read overwrites
     */
    private ByteBuffer known(long at, ByteBuffer scratch) throws IOException {
        if (lastAt != at) {
            lastAt = -1;
            int count = channel.read(scratch.clear(), at);
            if (count != PAGE_BYTES) {
                throw new IOException("the file ends within the page of " + PAGE_BYTES + " bytes at " + at);
            }
            last.put(0, scratch, 0, PAGE_BYTES);
            lastAt = at;
        }
        return last;
    }

    @Override
    public void sync(boolean metadata) throws IOException {
        channel.force(metadata); // Direct I/O still needs an fsync, because the device has its own cache.
    }

    @Override
    public long size() throws IOException {
        return channel.size();
    }

    @Override
    public int read(ByteBuffer target, long position) {
        throw new UnsupportedOperationException("opened for writing");
    }

    @Override
    public void truncate(long size) {
        throw new UnsupportedOperationException("opened for writing in place");
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
