package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.SnapshotStore;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import org.junit.jupiter.api.Test;

class SurvivorReadsTest {
    private static final long STATE_BYTES = 8 << 20;
    private static final Membership ALONE = Membership.of("1=local:1");

    private static final class Zeros implements StateMachine<Long, Long> {
        @Override
        public Long apply(Context at, Long command) {
            return command;
        }

        @Override
        public Snapshot snapshot() {
            return out -> out.write(new byte[(int) STATE_BYTES]);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            in.skipNBytes(STATE_BYTES);
        }
    }

    private long readBytes;

    /** Counts the bytes that are read from the snapshots of a storage. */
    private <T> T counting(Class<T> type, T target) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (_, method, values) -> {
            try {
                Object result = method.invoke(target, values);
                if (type == SnapshotStore.Reader.class && result instanceof Bytes part) {
                    readBytes += part.length();
                }
                return switch (result) {
                    case SnapshotStore store -> counting(SnapshotStore.class, store);
                    case SnapshotStore.Reader reader -> counting(SnapshotStore.Reader.class, reader);
                    case null, default -> result;
                };
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        }));
    }

    private static PaxosNode<Long, Long> start(MemoryStorage storage) {
        return PaxosNode.builder(new Zeros(), Codec.int64(), Codec.int64())
                .member(1, ALONE)
                .storage(storage)
                .transport(new LocalNetwork(1).transport(1))
                .start();
    }

    @Test
    void a_recovery_reads_the_snapshot_once_to_check_it_and_once_to_copy_it() throws IOException {
        MemoryStorage survivor = new MemoryStorage();
        try (PaxosNode<Long, Long> node = start(survivor)) {
            node.propose(1L).join();
            node.snapshot().join();
        }
        start(survivor).close(); // A recovery prefers the log to a snapshot that has never been restored.

        try (Restoration recovery = Restoration.ofSurvivor(counting(DurableStorage.class, survivor))) {
            assertThat(recovery.oldMembership().members()).hasSize(1);
            recovery.restore(1, ALONE, "recovered", new MemoryStorage());
        }

        assertThat(readBytes).isBetween(2 * STATE_BYTES, 3 * STATE_BYTES);
    }
}
