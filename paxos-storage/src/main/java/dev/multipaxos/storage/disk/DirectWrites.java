package dev.multipaxos.storage.disk;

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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes a file past the page cache, for whoever forces each write and mostly goes on where the last one ended ({@code
 * docs/decisions/0048}). The file system takes whole pages only. So what a write leaves of its first and its last
 * page is written again as it is, just as the page cache would do it.
 *
 * <p>The file has its full size already.
 */
final class DirectWrites implements DiskFile {
    private static final Logger LOG = LoggerFactory.getLogger(DirectWrites.class);

    /** The storage fills the pages that it begins, so that none of this size has to be read. */
    private static final int PAGE_BYTES = 4096;

    /** File systems on which a reader that uses the page cache is known to see what was written past it. */
    private static final Set<String> COHERENT = Set.of("ext4", "xfs");

    private static final int BYTES_MIN = 64 * 1024;

    /** What is longer is written in parts, each of which waits for the disk. */
    private static final int BYTES_MAX = 4 * 1024 * 1024;

    private final FileChannel channel;
    private final ByteBuffer last = aligned(PAGE_BYTES); // the page in which the last write ended, as the file has it
    private long lastAt = -1; // where that page begins; -1: none is known
    private ByteBuffer pages;

    private DirectWrites(FileChannel channel, ByteBuffer pages) {
        this.channel = channel;
        this.pages = pages;
    }

    /** {@return whether files in a directory may be written in this way} */
    static boolean suits(Path directory) {
        try {
            FileStore store = Files.getFileStore(directory);
            return COHERENT.contains(store.type()) && PAGE_BYTES % store.getBlockSize() == 0;
        } catch (IOException | UnsupportedOperationException e) {
            return false; // a chroot has no table of mounts
        }
    }

    /**
     * Opens a file.
     *
     * @param path the file
     * @param before the one that was opened last; if that is closed its buffer is used again, since only the garbage
     *     collector would give it back
     * @return the file; null if it cannot be written in this way
     */
    static @Nullable DirectWrites open(Path path, @Nullable DirectWrites before) {
        OpenOption direct = DirectFile.DIRECT;
        if (direct == null) {
            return null;
        }
        ByteBuffer pages = before == null || before.channel.isOpen() ? aligned(BYTES_MIN) : before.pages;
        FileChannel channel = null;
        try {
            channel = FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE, direct);
            DirectWrites file = new DirectWrites(channel, pages);
            // Some file systems take the option and then refuse; and the last page has to be whole.
            file.known((channel.size() - 1) / PAGE_BYTES * PAGE_BYTES);
            return file;
        } catch (IOException | UnsupportedOperationException e) {
            LOG.debug("{} is written through the page cache: {}", path, e.toString());
            closeUnused(channel);
            return null;
        }
    }

    private static void closeUnused(@Nullable FileChannel channel) {
        try {
            if (channel != null) {
                channel.close();
            }
        } catch (IOException e) {
            LOG.debug("a file to which nothing was written could not be closed", e);
        }
    }

    private static ByteBuffer aligned(int bytes) {
        return ByteBuffer.allocateDirect(bytes + PAGE_BYTES)
                .alignedSlice(PAGE_BYTES)
                .slice(0, bytes);
    }

    @Override
    public long write(ByteBuffer[] sources, long position) throws IOException {
        int skipped = (int) (position % PAGE_BYTES);
        long from = position - skipped;
        long wanted = skipped;
        for (ByteBuffer source : sources) {
            wanted += source.remaining();
        }
        int end = (int) Math.min(wanted, BYTES_MAX);
        if (end == skipped) {
            return 0;
        }
        int whole = (end + PAGE_BYTES - 1) / PAGE_BYTES * PAGE_BYTES;
        if (whole > pages.capacity()) {
            pages = aligned(Integer.highestOneBit(2 * whole - 1));
        }
        pages.clear();
        if (skipped > 0) {
            pages.put(0, known(from), 0, skipped);
        }
        if (end < whole) {
            pages.put(end, known(from + whole - PAGE_BYTES), end % PAGE_BYTES, whole - end);
        }
        take(sources, skipped, end);
        lastAt = -1; // if the write fails, nobody knows what the file has
        pages.limit(whole);
        while (pages.hasRemaining()) {
            int count = channel.write(pages, from + pages.position());
            if (count <= 0 || count % PAGE_BYTES != 0) {
                throw new IOException("a write of " + whole + " bytes at " + from + " ended after " + pages.position());
            }
        }
        last.clear().put(0, pages, whole - PAGE_BYTES, PAGE_BYTES);
        lastAt = from + whole - PAGE_BYTES;
        return (long) end - skipped;
    }

    /** Moves bytes of the sources to a part of the pages, until that is full. */
    private void take(ByteBuffer[] sources, int from, int to) {
        int at = from;
        for (ByteBuffer source : sources) {
            int count = Math.min(source.remaining(), to - at);
            pages.put(at, source, source.position(), count);
            source.position(source.position() + count);
            at += count;
        }
    }

    /** {@return the page that begins at a place; it is read unless the last write ended in it} */
    private ByteBuffer known(long at) throws IOException {
        if (lastAt != at) {
            lastAt = -1;
            int count = channel.read(last.clear(), at);
            if (count != PAGE_BYTES) {
                throw new IOException("the file ends within the page of " + PAGE_BYTES + " bytes at " + at);
            }
            lastAt = at;
        }
        return last;
    }

    @Override
    public void force(boolean metadata) throws IOException {
        channel.force(metadata); // the disk has a cache of its own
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
