package dev.multipaxos.spring;

import static dev.multipaxos.spring.Applications.WAIT;
import static dev.multipaxos.spring.Applications.node;
import static dev.multipaxos.spring.Applications.oneMember;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.PaxosNode;
import dev.multipaxos.Watch;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.locks.LeaderElection;
import dev.multipaxos.locks.Locks;
import dev.multipaxos.spring.ListenersTest.PublishingCounter;
import dev.multipaxos.spring.ListenersTest.Sum;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationListener;
import org.springframework.context.Lifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.event.EventListener;

class LifecycleTest {
    private final List<String> calls = new CopyOnWriteArrayList<>();

    /** Uses the cluster while it is destroyed. Spring keeps calling an {@code @EventListener} of a destroyed bean. */
    record Writer(PaxosNode<Long, Long> node, Calls calls) implements DisposableBean {
        @EventListener
        void on(Sum sum) {
            calls.list().add("event " + sum.value());
        }

        @Override
        public void destroy() {
            calls.list().add("closing");
            calls.list().add("closed at " + node.propose(1L).join());
        }
    }

    record Calls(List<String> list) {}

    private ApplicationContextRunner application() {
        return oneMember()
                .withBean(PublishingCounter.class)
                .withBean(Calls.class, () -> new Calls(calls))
                .withBean(Writer.class);
    }

    private static ApplicationContextRunner lazy(ApplicationContextRunner application) {
        return application.withInitializer(
                context -> context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()));
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(booleans = {false, true})
    void noEventIsDeliveredWhileBeansAreDestroyedButTheyCanCallTheCluster(boolean isLazy) {
        (isLazy ? lazy(application()) : application()).run(context -> {
            context.getBean(Writer.class);
            context.stop();
            node(context).propose(1L).join();
        });
        assertThat(calls).containsExactly("event 1", "closing", "closed at 2");
    }

    static final class FailsAtStartup implements ApplicationListener<ContextRefreshedEvent> {
        @Override
        public void onApplicationEvent(ContextRefreshedEvent event) {
            throw new IllegalStateException("the port is in use");
        }
    }

    @Test
    void noEventIsDeliveredWhileAFailedStartupDestroysTheBeans() {
        application()
                .withBean(FailsAtStartup.class)
                .run(context -> assertThat(context).hasFailed());
        assertThat(calls).containsExactly("closing", "closed at 1");
    }

    record FailsAtShutdown(PaxosNode<Long, Long> node) implements Lifecycle {
        @EventListener
        void on(Sum sum) {
            if (sum.value() == 1) { // The command of stop()
                throw new IllegalStateException("the connection is closed");
            }
        }

        @Override
        public void start() {}

        @Override
        public void stop() {
            node.propose(1L).join();
        }

        @Override
        public boolean isRunning() {
            return true;
        }
    }

    @Test
    void aListenerThatThrowsDuringTheShutdownDoesNotStopTheMember() {
        application()
                .withBean(FailsAtShutdown.class)
                .run(context -> assertThat(context).hasNotFailed());
        assertThat(calls).endsWith("closed at 2");
    }

    @Test
    void beansAreDestroyedOnlyAfterARunningListenerHasReturned() {
        application().run(context -> {
            ShutdownGate gate = context.getBean(ShutdownGate.class);
            Thread closer = Thread.currentThread();
            CompletableFuture<Void> running = new CompletableFuture<>();
            context.addApplicationListener(ApplicationListener.forPayload(sum -> {
                running.complete(null);
                WAIT.until(() -> gate.isClosed() && closer.getState() != Thread.State.RUNNABLE);
                calls.add("returned");
            }));
            var unused = node(context).propose(1L);
            running.join();
        });
        assertThat(calls).containsSubsequence("returned", "closing", "closed at 2");
    }

    static class Work {
        final Set<String> started = ConcurrentHashMap.newKeySet();

        @Bean
        Watch leaderWork(PaxosNode<Long, Long> node) {
            return node.whileLeading(term -> started.add("leader work"));
        }

        @Bean
        LeaderElection election(Locks locks) {
            return locks.elect("job", lock -> started.add("election"));
        }

        @Bean
        Locks locks(PaxosNode<Long, Long> node) {
            return Locks.on(node).start();
        }
    }

    @Test
    void backgroundWorkStartsDespiteLazyInitialization() {
        lazy(oneMember())
                .withBean(Counter.class)
                .withUserConfiguration(Work.class)
                .run(context -> {
                    assertThat(context.getBeanFactory().getSingletonNames()).contains("leaderWork", "election");
                    WAIT.until(() -> context.getBean(Work.class).started.size() == 2);
                });
    }
}
