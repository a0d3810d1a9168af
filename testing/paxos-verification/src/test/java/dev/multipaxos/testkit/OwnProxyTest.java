package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.StateMachine;
import dev.multipaxos.StateMachine.Context;
import dev.multipaxos.StateMachineWrapper;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Warnings;
import dev.multipaxos.storage.FileStorage;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Restarts a member behind a JDK proxy that the application has written, whose target the library cannot find. */
@SuppressWarnings("deprecation") // Only session() depends on the class of the state machine.
@Isolated("reads the log")
class OwnProxyTest {

    private static final String WARNING = "a proxy that hides";

    @TempDir
    Path directory;

    /** {@return a state machine that counts the commands for which it sees a session} */
    private static Counter counter(ToLongFunction<Context> session) {
        return new Counter() {
            @Override
            public Long apply(Context at, Long delta) {
                return super.apply(at, session.applyAsLong(at) == 0 ? 0L : 1L);
            }
        };
    }

    @SuppressWarnings("unchecked")
    private static StateMachine<Long, Long> proxy(Counter target, Class<?>... interfaces) {
        return (StateMachine<Long, Long>) Proxy.newProxyInstance(
                OwnProxyTest.class.getClassLoader(),
                interfaces,
                (proxy, method, arguments) ->
                        method.getName().equals("wrapped") ? target : method.invoke(target, arguments));
    }

    private long addOne(StateMachine<Long, Long> machine) {
        try (var node = PaxosNode.builder(machine, Codec.int64(), Codec.int64())
                .member(1, Membership.of("1=local:1"))
                .storage(FileStorage.at(directory).withSegmentBytes(1 << 20))
                .timing(Timing.defaults().withCallDeadline(Cluster.LONG))
                .transport(new LocalNetwork(1).transport(1))
                .start()) {
            return node.propose(1L).join();
        }
    }

    @Test
    void a_member_warns_once_and_only_if_the_proxy_hides_a_session() {
        addOne(counter(Context::session));
        try (Warnings warnings = new Warnings()) {
            assertThat(addOne(proxy(counter(Context::session), StateMachine.class, StateMachineWrapper.class)))
                    .isEqualTo(2);
            assertThat(addOne(proxy(counter(Context::sessionId), StateMachine.class)))
                    .isEqualTo(3);
            assertThat(warnings.has(WARNING)).isFalse();

            assertThatThrownBy(() -> addOne(proxy(counter(Context::session), StateMachine.class)))
                    .hasMessageContaining("gives other responses");

            assertThat(warnings.lines())
                    .filteredOn(line -> line.contains(WARNING))
                    .hasSize(1);
        }
    }

    @Test
    void a_wrapper_that_hides_the_store_is_refused_until_it_follows_the_advice() {
        StoredSum store = new StoredSum();
        addOne(store);

        assertThatThrownBy(() -> addOne(proxy(store.reopened(), StateMachine.class, StateMachineWrapper.class)))
                .hasMessageContainingAll("No data is lost", "implement the same interfaces");

        assertThat(addOne(proxy(store.reopened(), DurableStateMachine.class, StateMachineWrapper.class)))
                .isEqualTo(2);
    }
}
