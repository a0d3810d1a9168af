package dev.multipaxos.spring;

import dev.multipaxos.PaxosNode;
import java.time.Duration;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

/** The contexts that the starter's tests run. */
final class Applications {
    static final ConditionFactory WAIT =
            Awaitility.await().pollInterval(Duration.ofMillis(10)).atMost(Duration.ofMinutes(2));

    private Applications() {}

    /** {@return a cluster of one member, with a free port and a temporary directory} */
    static ApplicationContextRunner oneMember() {
        return oneMember(AnnotationConfigApplicationContext::new);
    }

    static ApplicationContextRunner oneMember(Supplier<ConfigurableApplicationContext> contexts) {
        return new ApplicationContextRunner(contexts)
                .withConfiguration(AutoConfigurations.of(PaxosAutoConfiguration.class))
                .withPropertyValues(
                        "multipaxos.id=1", "multipaxos.members=1=127.0.0.1:0", "multipaxos.timing.call-deadline=PT2M");
    }

    @SuppressWarnings("unchecked") // Each test knows the types of its state machine.
    static <C, R> PaxosNode<C, R> node(ApplicationContext context) {
        return context.getBean(PaxosNode.class);
    }
}
