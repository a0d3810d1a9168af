package dev.multipaxos.spring;

import static dev.multipaxos.spring.Applications.node;
import static dev.multipaxos.spring.Applications.oneMember;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.GroupType;
import dev.multipaxos.Membership;
import dev.multipaxos.OrderedStateMachine;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.rocksdb.RocksStore;
import dev.multipaxos.runtime.state.divergence.BuildFingerprint;
import dev.multipaxos.runtime.state.execution.MachineLayers;
import dev.multipaxos.spring.StoreTest.Names;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.target.SimpleBeanTargetSource;
import org.springframework.aop.target.SingletonTargetSource;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;

class ProxiedStateMachineTest {
    private static final String ADDRESS = Ports.freeAddresses(1).get(0);

    private final List<String> advised = new CopyOnWriteArrayList<>();

    private StateMachine<?, ?> proxy(Object target, boolean ofClass) {
        ProxyFactory factory = new ProxyFactory(target);
        factory.setProxyTargetClass(ofClass);
        factory.addAdvice((MethodInterceptor) call -> {
            advised.add(call.getMethod().getName());
            return call.proceed();
        });
        return (StateMachine<?, ?>) factory.getProxy();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aReadSeesTheTargetWhileAspectsStillApplyToCommands(boolean ofClass) {
        oneMember()
                .withBean(StateMachine.class, () -> proxy(proxy(new Counter(), ofClass), ofClass))
                .run(context -> {
                    node(context).propose(5L).join();
                    assertThat(node(context)
                                    .reader(Counter.class)
                                    .read(Consistency.LINEARIZABLE, counter -> counter.sum)
                                    .join())
                            .isEqualTo(5);
                    assertThat(advised).contains("apply");
                });
    }

    @Test
    void aReadOnAHostSeesTheTarget() {
        var type = GroupType.of("counter", name -> (Counter) proxy(new Counter(), true), Codec.int64(), Codec.int64());
        oneMember().withBean(GroupType.class, () -> type).run(context -> {
            var group = context.getBean(PaxosHost.class).create(type, "a").join();
            group.propose(5L).join();
            assertThat(group.read(Consistency.LINEARIZABLE, counter -> counter.sum)
                            .join())
                    .isEqualTo(5);
        });
    }

    @Test
    void theFinalMethodsOfAClassProxyRunOnTheTarget(@TempDir Path directory) {
        Names names = new Names(RocksStore.at(directory));
        oneMember().withBean(StateMachine.class, () -> proxy(names, true)).run(context -> {
            assertThat(node(context).propose("ann").join()).isEqualTo(true);
            assertThat(node(context).propose("ann").join()).isEqualTo(false);
        });
        assertThat(names.closings).hasValue(1);
    }

    /** On a class proxy, {@code snapshot} would capture the proxy's own sum, which stays 0. */
    static class FinalSnapshot extends Counter {
        @Override
        public final Snapshot snapshot() {
            return super.snapshot();
        }
    }

    /** Its {@code apply} has the erased signature, so there is no bridge method that a proxy could forward. */
    static class Register<T> implements StateMachine<T, T> {
        @Nullable
        T value;

        @Override
        public final T apply(Context at, T next) {
            value = next;
            return next;
        }

        @Override
        public Snapshot snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }

    static class BridgedApply extends Counter {
        @Override
        public final Long apply(Context at, Long delta) {
            return super.apply(at, delta);
        }
    }

    @SuppressWarnings("unchecked")
    private static PaxosNode<Long, Long> start(Object machine, Path directory) {
        return PaxosNode.builder((StateMachine<Long, Long>) machine, Codec.int64(), Codec.int64())
                .member(1, Membership.of("1=" + ADDRESS))
                .storage(FileStorage.at(directory).withSegmentBytes(1 << 20))
                .timing(Timing.defaults().withCallDeadline(Duration.ofMinutes(2)))
                .transport(NettyTransport.tcp())
                .start();
    }

    @Test
    void aFinalSnapshotMethodCapturesTheTargetWithoutTheStarter(@TempDir Path directory) {
        try (var node = start(proxy(new FinalSnapshot(), true), directory)) {
            node.propose(5L).join();
            node.snapshot().join();
        }
        try (var node = start(proxy(new FinalSnapshot(), true), directory)) {
            assertThat(node.propose(1L).join()).isEqualTo(6);
        }
    }

    @Test
    void aFinalMethodWithABridgeKeepsItsAspectsWithoutTheStarter(@TempDir Path directory) {
        Counter target = new BridgedApply();
        try (var node = start(proxy(target, true), directory)) {
            node.propose(5L).join();
        }

        assertThat(target.sum).isEqualTo(5);
        assertThat(advised).contains("apply");
    }

    @Test
    @SuppressWarnings("unchecked")
    void aFinalMethodRunsOnTheTargetOnAHost() {
        var type = GroupType.of(
                "register", name -> (Register<Long>) proxy(new Register<>(), true), Codec.int64(), Codec.int64());
        oneMember().withBean(GroupType.class, () -> type).run(context -> {
            var group = context.getBean(PaxosHost.class).create(type, "a").join();
            group.propose(5L).join();
            assertThat(group.read(Consistency.LINEARIZABLE, register -> register.value)
                            .join())
                    .isEqualTo(5);
        });
    }

    @Test
    void aNewProxyOfAUsedTargetIsRefused(@TempDir Path directory) {
        Counter used = new Counter();
        try (var node = start(proxy(used, false), directory)) {
            node.propose(5L).join();
        }

        assertThatThrownBy(() -> start(proxy(used, false), directory).close()).hasMessageContaining("executed twice");
    }

    @Test
    void aProxyOfOneInterfaceHidesNeitherTheOrderNorTheBuild() {
        class Ordered extends Counter implements OrderedStateMachine<Long, Long> {}
        StateMachine<?, ?> narrow = ProxyFactory.getProxy(StateMachine.class, new SingletonTargetSource(new Ordered()));

        assertThat(MachineLayers.has(narrow, OrderedStateMachine.class)).isTrue();
        assertThat(BuildFingerprint.of(MachineLayers.applicationClass(narrow), 0)
                        .isKnown())
                .isTrue();
    }

    @Test
    void aProxyWithoutAFixedTargetIsRefused() {
        var beans = new DefaultListableBeanFactory();
        beans.registerSingleton("counter", new Counter());
        var source = new SimpleBeanTargetSource();
        source.setTargetBeanName("counter");
        source.setBeanFactory(beans);
        oneMember()
                .withBean(StateMachine.class, () -> (StateMachine<?, ?>) ProxyFactory.getProxy(source))
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("without a scoped proxy"));
    }
}
