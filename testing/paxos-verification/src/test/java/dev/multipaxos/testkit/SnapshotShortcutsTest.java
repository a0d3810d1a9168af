package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.ChangeFeed;
import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeListener;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests a new member of a cluster that still has its whole log, as the fallback for its unverified snapshots. */
@Timeout(120)
class SnapshotShortcutsTest {
    private static final Duration LONG = Duration.ofMinutes(1);
    private static final int COMMANDS = 40;
    private static final String COMMAND = "x".repeat(2_000);

    enum Program {
        RIGHT,
        IGNORES_TRAILER,
        LARGE_STATE,
        THROWS,
        READS_NOTHING
    }

    private static final class Count implements StateMachine<String, Long> {
        private final Program program;
        private long count;
        private volatile boolean isRestored;

        Count(Program program) {
            this.program = program;
        }

        @Override
        public Long apply(Context at, String command) {
            return ++count;
        }

        @Override
        public Snapshot snapshot() {
            long captured = count;
            return out -> {
                new DataOutputStream(out).writeLong(captured);
                out.write(new byte[program == Program.LARGE_STATE ? 1 << 20 : 4]);
            };
        }

        @Override
        public void restore(InputStream in) throws IOException {
            isRestored = true;
            if (program == Program.THROWS) {
                throw new IOException("a mistake");
            } else if (program != Program.READS_NOTHING) {
                count = new DataInputStream(in).readLong();
                in.readNBytes(program == Program.IGNORES_TRAILER ? 0 : Integer.MAX_VALUE);
            }
        }
    }

    private final LocalNetwork network = new LocalNetwork(1);
    private final MemoryStorage providerDisk = new MemoryStorage();
    private final List<PaxosNode<String, Long>> nodes = new ArrayList<>();
    private final CompletableFuture<Void> stopped = new CompletableFuture<>();

    @AfterEach
    void close() {
        nodes.forEach(PaxosNode::close);
    }

    private PaxosNode<String, Long> start(int id, Count machine, MemoryStorage disk) {
        PaxosNode.Builder<String, Long> builder = PaxosNode.builder(machine, Codec.utf8(), Codec.int64())
                .storage(disk)
                .transport(network.transport(id))
                .listener(new NodeListener() {
                    @Override
                    public void stopped(Throwable cause) {
                        stopped.complete(null);
                    }
                })
                .retention(Retention.defaults().withSnapshotEveryBytes(16 << 10).withKeepBytes(0));
        nodes.add((id < 3
                        ? builder.member(id, Membership.of("1=local:1", "2=local:2"))
                        : builder.join(new Member(id, "local:" + id), "local:1"))
                .start());
        return nodes.get(nodes.size() - 1);
    }

    private PaxosNode<String, Long> bootstrap(Program program) {
        start(2, new Count(program), new MemoryStorage());
        return start(1, new Count(program), providerDisk);
    }

    private static void write(PaxosNode<String, Long> provider) {
        for (int i = 0; i < COMMANDS; i++) {
            provider.propose(COMMAND, LONG).join();
        }
        provider.snapshot().join();
    }

    private static void assertComplete(PaxosNode<String, Long> member) {
        assertThat(member.reader(Count.class)
                        .read(Consistency.LINEARIZABLE, state -> state.count, LONG)
                        .join())
                .isEqualTo(COMMANDS);
    }

    @ParameterizedTest
    @EnumSource(names = {"RIGHT", "IGNORES_TRAILER"})
    void a_new_member_gets_the_snapshot_and_the_retained_log_and_the_provider_keeps_its_fallback(Program program)
            throws Exception {
        PaxosNode<String, Long> provider = bootstrap(program);
        var cursor = provider.changeFeed().openCursor("index").join();
        write(provider);

        Count fresh = new Count(program);
        PaxosNode<String, Long> member = start(3, fresh, new MemoryStorage());
        provider.members().add(3).future().join();

        assertComplete(member);
        assertThat(fresh.isRestored).isTrue();
        assertThat(providerDisk.snapshots().latest(1)).as("a promoted snapshot").isNull();
        ChangeFeed.Page<String> page =
                member.changeFeed().read(cursor.position(), Duration.ZERO).join();
        assertThat(page.changes()).isNotEmpty();
    }

    @Test
    void a_new_member_gets_the_log_if_the_snapshot_is_larger() {
        PaxosNode<String, Long> provider = bootstrap(Program.LARGE_STATE);
        write(provider);

        Count fresh = new Count(Program.LARGE_STATE);
        PaxosNode<String, Long> member = start(3, fresh, new MemoryStorage());
        provider.members().add(3).future().join();

        assertComplete(member);
        assertThat(fresh.isRestored).isFalse();
    }

    @Test
    void unread_bytes_stop_no_member_and_a_corrected_restore_reads_the_snapshot_again() {
        PaxosNode<String, Long> provider = bootstrap(Program.RIGHT);
        write(provider);
        MemoryStorage disk = new MemoryStorage();
        Count partial = new Count(Program.READS_NOTHING);
        try (PaxosNode<String, Long> member = start(3, partial, disk)) {
            provider.members().add(3).future().join();
            assertThat(partial.isRestored).isTrue();
            assertThat(member.status().failure()).isNull();
        }

        assertComplete(start(3, new Count(Program.RIGHT), disk.crash()));
    }

    @Test
    @Tag("slow")
    void a_new_member_with_a_broken_restore_stops_and_then_catches_up_from_the_log() {
        Program program = Program.THROWS;
        PaxosNode<String, Long> provider = bootstrap(program);
        write(provider);
        MemoryStorage disk = new MemoryStorage();
        PaxosNode<String, Long> first = start(3, new Count(program), disk);
        CompletableFuture<?> added = provider.members().add(3).future();
        stopped.join();
        assertThat(first.status().failure()).hasMessageContaining("`restore`");
        first.close();

        Count fresh = new Count(program);
        PaxosNode<String, Long> member = start(3, fresh, disk.crash());
        added.join();

        assertComplete(member);
        assertThat(fresh.isRestored).isFalse();
    }
}
