package dev.multipaxos.runtime.replication.journal;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.stored.RecordCodec;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A fake {@code DurableStorage} that records the calls that it receives. Its durable position is the number of durable
 * records.
 */
final class WrittenJournal {

    final List<Object> records = new ArrayList<>();
    final List<String> trims = new ArrayList<>();
    final List<Thread> writers = new ArrayList<>(); // The thread of each sync.
    long durable;
    int idles;
    boolean interrupted; // Whether a sync ran with the interrupt flag set.
    Bytes required = Bytes.EMPTY;
    DiskSpace space = DiskSpace.PLENTY;

    @Nullable
    StorageException broken;

    Runnable atSync = () -> {};

    final Mailbox<JournalEvents> mailbox = new Mailbox<>(100);

    final DurableStorage storage = (DurableStorage) Proxy.newProxyInstance(
            DurableStorage.class.getClassLoader(),
            new Class<?>[] {DurableStorage.class},
            (proxy, method, arguments) -> {
                switch (method.getName()) {
                    case "append" ->
                        records.add(decoded((int) arguments[1], (Bytes) arguments[6], (Bytes) arguments[7]));
                    case "sync" -> sync();
                    case "idle" -> idles++;
                    case "durablePosition" -> {
                        return durable;
                    }
                    case "space" -> {
                        return space;
                    }
                    case "appendableBytes" -> {
                        return space.usableBytes();
                    }
                    case "trim" ->
                        trims.add("up to " + arguments[1] + ", rewritten after " + arguments[2] + " of " + durable
                                + ", kept " + arguments[3]);
                    case "require" -> required = (Bytes) arguments[0];
                    case "required" -> {
                        return required;
                    }
                    default -> throw new AssertionError(method);
                }
                return null;
            });

    private void sync() throws StorageException {
        interrupted |= Thread.currentThread().isInterrupted();
        writers.add(Thread.currentThread());
        if (broken != null) {
            throw broken;
        }
        atSync.run();
        durable = records.size();
    }

    private static Object decoded(int kind, Bytes head, Bytes body) throws Exception {
        byte[] whole = new byte[head.length() + body.length()];
        System.arraycopy(head.array(), head.offset(), whole, 0, head.length());
        System.arraycopy(body.array(), body.offset(), whole, head.length(), body.length());
        return RecordCodec.isRuntimes(kind)
                ? RecordCodec.decodeRuntimes(kind, Bytes.wrap(whole))
                : RecordCodec.decode(kind, Bytes.wrap(whole));
    }

    /** {@return a writer for this journal} */
    JournalWriter writer() {
        return new JournalWriter(storage, 1, new JournalMetadata(), mailbox);
    }
}
