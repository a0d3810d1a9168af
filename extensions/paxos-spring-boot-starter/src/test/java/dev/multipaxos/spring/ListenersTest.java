package dev.multipaxos.spring;

import static dev.multipaxos.spring.Applications.WAIT;
import static dev.multipaxos.spring.Applications.node;
import static dev.multipaxos.spring.Applications.oneMember;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.HostListener;
import dev.multipaxos.NodeListener;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Counter;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.context.event.SimpleApplicationEventMulticaster;
import org.springframework.core.annotation.Order;

class ListenersTest {
    record Sum(long value) {}

    static final class PublishingCounter extends Counter {
        private final ApplicationEventPublisher events;

        PublishingCounter(ApplicationEventPublisher events) {
            this.events = events;
        }

        @Override
        public Long apply(Context at, Long delta) {
            events.publishEvent(new Sum(super.apply(at, delta)));
            return sum;
        }

        @Override
        public void restore(InputStream in) throws IOException {
            super.restore(in);
            events.publishEvent(new Sum(sum));
        }
    }

    /** Injects the node, and calls the cluster during startup. */
    static final class View {
        final List<Long> sums = new CopyOnWriteArrayList<>();

        View(PaxosNode<Long, Long> node) {
            node.propose(1L).join();
        }

        @EventListener
        void on(Sum sum) {
            sums.add(sum.value());
        }
    }

    static class OwnMulticaster {
        @Bean
        SimpleApplicationEventMulticaster applicationEventMulticaster() {
            return new SimpleApplicationEventMulticaster();
        }
    }

    @ParameterizedTest
    @ValueSource(classes = {Object.class, OwnMulticaster.class})
    void anEventListenerReceivesTheEventsOfTheReplayInOrder(Class<?> configuration, @TempDir Path directory) {
        var application = oneMember()
                .withPropertyValues("multipaxos.directory=" + directory)
                .withUserConfiguration(configuration)
                .withBean(PublishingCounter.class)
                .withBean(View.class);
        application.run(context -> {
            node(context).propose(1L).join();
            node(context).snapshot().join();
            node(context).propose(1L).join();
            assertThat(context.getBean(View.class).sums).containsExactly(1L, 2L, 3L);
        });
        application.run(context -> {
            assertThat(context.getBean(View.class).sums).containsExactly(2L, 3L, 4L);
            node(context).propose(1L).join();
            assertThat(context.getBean(View.class).sums).containsExactly(2L, 3L, 4L, 5L);
            assertThat(context).hasSingleBean(SimpleApplicationEventMulticaster.class);
        });
    }

    static class Recorder implements NodeListener {
        final String name;
        final List<String> calls;

        Recorder(String name, List<String> calls) {
            this.name = name;
            this.calls = calls;
        }

        @Override
        public void snapshotTaken(long slot, long bytes) {
            calls.add(name);
        }
    }

    static class Recorders {
        final List<String> calls = new CopyOnWriteArrayList<>();

        @Bean
        Recorder last() {
            return new Recorder("last", calls);
        }

        @Bean
        @Order(2)
        Recorder ordered() {
            return new Recorder("ordered", calls);
        }

        @Bean
        Recorder customized() {
            return new Recorder("customized", calls);
        }

        @Bean
        NodeCustomizer customizer(Recorder customized) {
            return builder -> builder.listener(customized);
        }
    }

    @Test
    void eachListenerBeanIsCalledOnceInSpringsOrder() {
        List<List<String>> calls = new CopyOnWriteArrayList<>();
        oneMember()
                .withBean(Counter.class)
                .withUserConfiguration(Recorders.class)
                .run(context -> {
                    calls.add(context.getBean(Recorders.class).calls);
                    node(context).propose(1L).join();
                    node(context).snapshot().join();
                    WAIT.until(() -> calls.get(0).contains("last"));
                });
        assertThat(calls.get(0)).containsExactly("customized", "ordered", "last");
    }

    /** Causes an event before it exists, and calls the cluster when it receives the event. */
    static final class NodeUser implements NodeListener {
        final CompletableFuture<Long> result = new CompletableFuture<>();
        private final PaxosNode<Long, Long> node;

        NodeUser(PaxosNode<Long, Long> node) {
            this.node = node;
            node.propose(1L).join();
            node.snapshot().join();
        }

        @Override
        public void snapshotTaken(long slot, long bytes) {
            result.complete(node.propose(1L).join());
        }
    }

    record Service(PaxosNode<Long, Long> node) {}

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aListenerThatInjectsTheNodeMissesNoEvent(boolean isNodeCreatedFirst) {
        var application = oneMember().withBean(Counter.class);
        (isNodeCreatedFirst ? application.withBean(Service.class) : application)
                .withBean(NodeUser.class)
                .run(context -> {
                    CompletableFuture<Long> result = context.getBean(NodeUser.class).result;
                    WAIT.until(result::isDone);
                    assertThat(result).isCompletedWithValue(2L);
                });
    }

    record HostUser(PaxosHost host) implements HostListener {
        static final CompletableFuture<String> STOPPED = new CompletableFuture<>();

        @Override
        public void groupStopped(String group, Throwable cause) {
            STOPPED.complete(group);
        }
    }

    @Test
    void aHostCallsItsListenerBeans() {
        var type = GroupType.of("counter", name -> new Counter(), Codec.int64(), Codec.int64());
        oneMember()
                .withBean(GroupType.class, () -> type)
                .withBean(HostUser.class)
                .run(context -> {
                    var group =
                            context.getBean(PaxosHost.class).create(type, "a").join();
                    var unused = group.propose(-1L); // The counter throws.
                    WAIT.until(HostUser.STOPPED::isDone);
                    assertThat(HostUser.STOPPED).isCompletedWithValue("a");
                });
    }
}
