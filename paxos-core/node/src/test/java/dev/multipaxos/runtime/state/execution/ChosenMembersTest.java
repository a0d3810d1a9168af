package dev.multipaxos.runtime.state.execution;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.Snapshot;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Quorums;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.Value;
import dev.multipaxos.core.Voter;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.runtime.state.session.Sessions;
import dev.multipaxos.wire.FeatureLevels;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class ChosenMembersTest {

    /** Stores the library's entries and has no application state. */
    private static final class Store implements DurableStateMachine<Bytes, Bytes> {
        private final Map<Bytes, Entry> entries = new HashMap<>();
        private long slot;

        @Override
        public long open(Consumer<Entry> found) {
            entries.values().forEach(found);
            return slot;
        }

        @Override
        public Bytes apply(Context at, Bytes command) {
            return command;
        }

        @Override
        public void executed(long executed, List<Entry> changed) {
            slot = executed;
            changed.forEach(entry -> entries.put(entry.key(), entry));
        }

        @Override
        public long durableSlot() {
            return slot;
        }

        @Override
        public Snapshot snapshot() {
            return out -> {};
        }

        @Override
        public void install(long installed, List<Entry> all, InputStream in) {
            entries.clear();
            executed(installed, all);
        }
    }

    private final Store store = new Store();

    /** Opens the store for a node that was the only initial member. */
    private Execution<Bytes, Bytes> open(ChosenMembers members) throws IOException {
        Execution<Bytes, Bytes> execution = new Execution<>(
                store,
                Codec.bytes(),
                Codec.bytes(),
                new Sessions(SessionRules.STANDARD),
                new ClusterFeatureLevels(1, new FeatureLevels(FeatureLevels.KNOWN, 0, 0, 0)),
                members);
        execution.open();
        return execution;
    }

    /**
     * A restart replays only the slots that are missing from the state machine's own store (its database). If the store
     * did not contain the membership, a restarted node would therefore use the initial members.
     */
    @Test
    void a_durable_state_machine_keeps_the_membership_across_a_restart() throws IOException {
        ChosenMembers before = new ChosenMembers(Configuration.majority(1));
        Execution<Bytes, Bytes> execution = open(before);
        Configuration next = new Configuration(Quorums.majority(2), List.of(new Voter(1, 100), new Voter(2, 200)));
        execution.execute(1, new Value.Reconfigure(7, 0, next), ResultSink.NONE);
        execution.execute(2, Value.NO_OP, ResultSink.NONE);

        ChosenMembers again = new ChosenMembers(Configuration.majority(1));
        open(again);
        assertThat(again.now())
                .isEqualTo(before.now())
                .extracting(Register::version)
                .isEqualTo(1L);

        execution.execute(3, new Value.Settled(1), ResultSink.NONE);
        open(again);
        assertThat(again.now().isSettled()).isTrue();
    }
}
