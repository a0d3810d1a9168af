package dev.multipaxos.spring;

import static dev.multipaxos.spring.Applications.node;
import static dev.multipaxos.spring.Applications.oneMember;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.GroupType;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.StateMachine;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.rocksdb.RocksStore;
import dev.multipaxos.spring.StoreTest.Names;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.target.SimpleBeanTargetSource;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;

class ProxiedStateMachineTest {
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
