package dev.multipaxos.spring;

import static dev.multipaxos.spring.Applications.oneMember;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.spi.Authorizer;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.support.GenericApplicationContext;

class AuthorizerBeanTest {
    private static final Authorizer READERS = (client, action) -> action == Authorizer.Action.READ;
    private static final Authorizer ANYBODY = (client, action) -> true;

    @TempDir
    Path directory;

    private final String address = Ports.freeAddresses(1).get(0);

    private ApplicationContextRunner application() {
        return oneMember()
                .withPropertyValues("multipaxos.members=1=" + address, "multipaxos.directory=" + directory)
                .withBean("readers", Authorizer.class, () -> READERS);
    }

    private int operate() throws IOException {
        try (Operator operator = Operator.start(NettyTransport.tcp())) {
            return operator.status(address).join().node();
        }
    }

    private void assertRefuses(ApplicationContextRunner application, String reason) {
        application.run(context -> assertThatThrownBy(this::operate).hasMessageContaining(reason));
    }

    @Test
    void aNodeUsesTheBean() {
        assertRefuses(application().withBean(Counter.class), "may not operate");
    }

    @Test
    void aHostUsesTheBean() {
        assertRefuses(
                application()
                        .withBean(
                                GroupType.class,
                                () -> GroupType.of("counter", name -> new Counter(), Codec.int64(), Codec.int64())),
                "may not operate");
    }

    @Test
    @Tag("slow")
    void aDatabaseUsesTheBean() {
        assertRefuses(application(), "may not operate");
    }

    /** Depends on the member that it guards. */
    record NodeAware(PaxosNode<?, ?> node) implements Authorizer {
        @Override
        public boolean permits(String client, Action action) {
            return node.status().health().isLive() && action == Action.READ;
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theBeanMayInjectTheMemberWhicheverIsCreatedFirst(boolean isMemberFirst) {
        assertRefuses(
                oneMember()
                        .withPropertyValues("multipaxos.members=1=" + address, "multipaxos.directory=" + directory)
                        .withBean(Counter.class)
                        .withInitializer(context -> ((GenericApplicationContext) context)
                                .registerBean(NodeAware.class, bean -> bean.setLazyInit(isMemberFirst))),
                "denied by the authorizer");
    }

    @Test
    void severalBeansWithoutAPrimaryOneRefuseAllClients() {
        assertRefuses(
                application().withBean(Counter.class).withBean("anybody", Authorizer.class, () -> ANYBODY), "@Primary");
    }

    @Test
    void theTransportOfACustomizerKeepsItsOwnAuthorizerHoweverManyBeansThereAre() {
        application()
                .withBean(Counter.class)
                .withBean("anybody", Authorizer.class, () -> ANYBODY)
                .withBean(
                        NodeCustomizer.class,
                        () -> builder -> builder.transport(NettyTransport.tcp().withAuthorizer(ANYBODY)))
                .run(context -> assertThat(operate()).isEqualTo(1));
    }
}
