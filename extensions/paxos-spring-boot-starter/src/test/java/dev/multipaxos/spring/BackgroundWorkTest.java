package dev.multipaxos.spring;

import static dev.multipaxos.spring.Applications.WAIT;
import static dev.multipaxos.spring.Applications.node;
import static dev.multipaxos.spring.Applications.oneMember;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupHandle;
import dev.multipaxos.GroupType;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Watch;
import dev.multipaxos.codecs.Json;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.locks.Locks;
import dev.multipaxos.spring.ListenersTest.PublishingCounter;
import dev.multipaxos.spring.ListenersTest.Sum;
import dev.multipaxos.transport.netty.HostClient;
import dev.multipaxos.transport.netty.PaxosClient;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.support.AbstractBeanFactory;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;

/** Background work runs only while all beans exist, and no order of beans loses an event. */
class BackgroundWorkTest {
    private static final GroupType<Counter, Long, Long> TYPE =
            GroupType.of("counter", name -> new Counter(), Codec.int64(), Codec.int64());

    private static final List<RuntimeException> REFUSALS = new CopyOnWriteArrayList<>();

    private final List<Object> heard = new CopyOnWriteArrayList<>();

    @TempDir
    private Path directory;

    record Notice(Object subject) {}

    record Listener(List<Object> heard) {
        @EventListener
        void on(Notice notice) {
            heard.add(notice.subject());
        }

        @EventListener
        void on(Sum sum) {
            heard.add(sum.value());
        }
    }

    private ApplicationContextRunner withListener(ApplicationContextRunner application) {
        return application
                .withPropertyValues("multipaxos.directory=" + directory)
                .withBean(Listener.class, () -> new Listener(heard));
    }

    private static Watch forward(GroupHandle<Long, Long> group, ApplicationEventPublisher events) {
        REFUSALS.clear();
        return group.changeFeed().subscribe("mail", changes -> {
            try {
                changes.forEach(one -> events.publishEvent(new Notice(one.command())));
            } catch (IllegalStateException e) {
                REFUSALS.add(e);
                throw e;
            }
        });
    }

    /** Subscribes and proposes while the beans are being created, and returns when the handler could have run. */
    private static Watch subscribeAndPropose(GroupHandle<Long, Long> group, ApplicationEventPublisher events) {
        Watch subscription = forward(group, events);
        for (long command = 1; command <= 20; command++) {
            group.propose(command).join();
        }
        return subscription;
    }

    static class OnNode {
        @Bean
        Watch subscription(PaxosNode<Long, Long> node, ApplicationEventPublisher events) {
            return subscribeAndPropose(node, events);
        }
    }

    static class OnHost {
        @Bean
        Watch subscription(PaxosHost host, ApplicationEventPublisher events) {
            return subscribeAndPropose(host.create(TYPE, "a").join(), events);
        }
    }

    static class OnClient {
        @Bean
        PaxosClient<Long, Long> client(PaxosNode<Long, Long> node) {
            return clientOf(node);
        }

        @Bean
        Watch subscription(PaxosClient<Long, Long> client, ApplicationEventPublisher events) {
            return subscribeAndPropose(client, events);
        }
    }

    static class OnHostClient {
        @Bean
        HostClient client(PaxosHost host) {
            host.create(TYPE, "a").join();
            return HostClient.builder()
                    .servers("127.0.0.1:" + host.status().catalog().port())
                    .start();
        }

        @Bean
        Watch subscription(HostClient client, ApplicationEventPublisher events) {
            return subscribeAndPropose(client.group("a", Codec.int64(), Codec.int64()), events);
        }
    }

    private static PaxosClient<Long, Long> clientOf(PaxosNode<?, ?> node) {
        return PaxosClient.builder(Json.codec(Long.class), Json.codec(Long.class))
                .servers("127.0.0.1:" + node.status().port())
                .start();
    }

    @ParameterizedTest
    @ValueSource(classes = {OnNode.class, OnHost.class, OnClient.class, OnHostClient.class})
    void aHandlerStartsAfterAllBeansExistButItsCursorIsCreatedAtOnce(Class<?> configuration) {
        ApplicationContextRunner member = configuration.getSimpleName().contains("Host")
                ? oneMember().withBean(GroupType.class, () -> TYPE)
                : oneMember().withBean(Counter.class);
        withListener(member).withUserConfiguration(configuration).run(context -> {
            assertThat(context).hasNotFailed();
            WAIT.until(() -> heard.contains(20L));
        });

        assertThat(heard).hasSize(20);
        assertThat(REFUSALS).isEmpty();
    }

    /** Otherwise Spring warns that each bean is "not eligible for getting processed by all BeanPostProcessors". */
    @Test
    void springFindsAsManyPostProcessorsAsItExpects() {
        oneMember().withBean(Counter.class).run(context -> {
            List<BeanPostProcessor> processors =
                    ((AbstractBeanFactory) context.getBeanFactory()).getBeanPostProcessors();

            assertThat(processors)
                    .filteredOn(one -> one.getClass().getSimpleName().equals("BeanPostProcessorChecker"))
                    .singleElement()
                    .extracting("beanPostProcessorTargetCount", InstanceOfAssertFactories.INTEGER)
                    .isLessThanOrEqualTo(processors.size());
        });
    }

    /** Has a client that is not a bean, and returns only when its handler has tried to publish. */
    static final class OwnClient implements DisposableBean {
        private final PaxosClient<Long, Long> client;

        OwnClient(PaxosNode<Long, Long> node, ApplicationEventPublisher events) {
            client = clientOf(node);
            forward(client, events);
            client.propose(1L).join();
            WAIT.until(() -> !REFUSALS.isEmpty());
        }

        @Override
        public void destroy() {
            client.close();
        }
    }

    @Test
    void theEarlyEventOfAClientThatIsNoBeanIsRefusedAndThenRepeated() {
        withListener(oneMember().withBean(Counter.class))
                .withBean(OwnClient.class)
                .run(context -> {
                    assertThat(context).hasNotFailed();
                    WAIT.until(() -> heard.contains(1L));
                });

        assertThat(REFUSALS.getFirst()).hasMessageContainingAll("while the application is starting", "as a bean");
    }

    /** Starts all kinds of work, which would run at once. */
    static final class AllWork implements DisposableBean {
        private final Locks locks;

        AllWork(PaxosNode<Long, Long> node, ApplicationEventPublisher events) {
            locks = Locks.on(node).start();
            node.whileLeading(term -> events.publishEvent(new Notice("leader work")));
            locks.elect("job", lock -> events.publishEvent(new Notice("election")));
            locks.observe("other", holder -> events.publishEvent(new Notice("observer")));
            subscribeAndPropose(node, events);
        }

        @Override
        public void destroy() {
            locks.close();
        }
    }

    record Database(AllWork work) {
        Database {
            throw new IllegalStateException("no database");
        }
    }

    @Test
    void aFailedStartRunsNoWorkAndTheNextStartRunsAllOfIt() {
        ApplicationContextRunner application =
                withListener(oneMember().withBean(Counter.class)).withBean(AllWork.class);
        application.withBean(Database.class).run(context -> assertThat(context).hasFailed());
        assertThat(heard).isEmpty();

        application.run(context -> WAIT.until(() -> heard.containsAll(List.of("leader work", "election", "observer"))
                && heard.stream().filter(Long.class::isInstance).count() == 40));
    }

    record Resource(List<Object> heard) implements DisposableBean {
        @Override
        public void destroy() {
            heard.add("destroyed");
        }
    }

    @Test
    void theFirstBeanIsDestroyedOnlyAfterAllWorkHasReturned() {
        CompletableFuture<Void> termEnded = new CompletableFuture<>();
        List<Watch> watches = new CopyOnWriteArrayList<>();
        withListener(oneMember().withBean(Counter.class))
                .withBean(Resource.class, () -> new Resource(heard))
                .run(context -> {
                    PaxosNode<Long, Long> node = node(context);
                    ApplicationContext events = context.getSourceApplicationContext();
                    CompletableFuture<Void> handles = new CompletableFuture<>();
                    watches.add(node.whileLeading(term -> {
                        var unused = term.ended().thenRun(() -> termEnded.complete(null));
                        watches.add(node.changeFeed().subscribe("mail", changes -> {
                            handles.complete(null);
                            termEnded.join();
                            events.publishEvent(new Notice(node.propose(1L).join()));
                        }));
                        term.propose(1L).join();
                    }));
                    handles.join();
                });

        assertThat(heard).containsExactly(2L, "destroyed");
        assertThat(watches).allSatisfy(watch -> assertThat(watch.ended()).isCompleted());
    }

    /** Creates the node where a web application creates its servlet filters. */
    private static final class WithFilters extends AnnotationConfigApplicationContext {
        @Override
        protected void onRefresh() {
            Applications.<Long, Long>node(this).propose(1L).join();
        }
    }

    record Processor(PaxosNode<Long, Long> node) implements BeanPostProcessor {
        Processor {
            node.propose(1L).join();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aMemberThatStartsBeforeTheOrdinaryBeansLosesNoEvent(boolean isForFilter) {
        ApplicationContextRunner application = withListener(
                        isForFilter ? oneMember(WithFilters::new) : oneMember().withBean(Processor.class))
                .withBean(PublishingCounter.class);

        application.run(context -> assertThat(heard).containsExactly(1L));
        application.run(context -> assertThat(heard).containsExactly(1L, 1L, 2L));
    }
}
