package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.AdmittingStateMachine;
import dev.multipaxos.CheckpointStateMachine;
import dev.multipaxos.Codec;
import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.GroupType;
import dev.multipaxos.ManagedStateMachine;
import dev.multipaxos.Membership;
import dev.multipaxos.OrderedStateMachine;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.StateMachine;
import dev.multipaxos.StateMachine.Context;
import dev.multipaxos.StateMachineWrapper;
import dev.multipaxos.StoreReporter;
import dev.multipaxos.Timing;
import dev.multipaxos.ViewStateMachine;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Warnings;
import dev.multipaxos.storage.FileStorage;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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
    private static StateMachine<Long, Long> proxy(StateMachine<Long, Long> target, Class<?>... interfaces) {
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
                .hasMessageContainingAll("lacks DurableStateMachine", "implement the same interfaces");

        assertThat(addOne(proxy(store.reopened(), DurableStateMachine.class, StateMachineWrapper.class)))
                .isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                AdmittingStateMachine.class,
                DurableStateMachine.class,
                ManagedStateMachine.class,
                CheckpointStateMachine.class,
                ViewStateMachine.class,
                StoreReporter.class
            })
    void a_wrapper_in_any_layer_needs_each_interface_of_what_it_wraps(Class<?> feature) {
        StateMachine<Long, Long> inner = proxy(new Counter(), StateMachine.class, feature);
        StateMachine<Long, Long> hiding = proxy(inner, StateMachine.class, StateMachineWrapper.class);

        for (var machine : List.of(hiding, proxy(hiding, StateMachine.class, StateMachineWrapper.class, feature))) {
            assertThatThrownBy(() -> addOne(machine))
                    .isInstanceOf(PaxosException.InvalidConfiguration.class)
                    .hasMessageContainingAll("the wrapper", feature.getSimpleName());
        }
    }

    private static final class Admitting extends Counter
            implements AdmittingStateMachine<Long, Long>, OrderedStateMachine<Long, Long> {
        @Override
        public Long admit(Sender sender, Long delta) {
            return 10 * delta;
        }
    }

    @Test
    void a_host_runs_only_the_group_whose_wrapper_has_admit_and_does_not_require_the_marker_of_order() {
        var type = GroupType.of(
                "wrapped",
                name -> proxy(
                        new Admitting(),
                        name.equals("hiding") ? StateMachine.class : AdmittingStateMachine.class,
                        StateMachineWrapper.class),
                Codec.int64(),
                Codec.int64());
        try (PaxosHost host = PaxosHost.builder()
                .member(1, Membership.of("1=local:1"))
                .types(type)
                .storage(FileStorage.at(directory).withSegmentBytes(1 << 20))
                .timing(Timing.defaults().withCallDeadline(Cluster.LONG))
                .transport(new LocalNetwork(1).transport(1))
                .start()) {
            assertThat(host.create(type, "forwarding").join().propose(1L).join())
                    .isEqualTo(10);
            assertThatThrownBy(host.create(type, "hiding").join().propose(1L)::join)
                    .hasStackTraceContaining("lacks AdmittingStateMachine");
        }
    }
}
