package dev.multipaxos.spring;

import static dev.multipaxos.spring.Applications.WAIT;
import static dev.multipaxos.spring.Applications.node;
import static dev.multipaxos.spring.Applications.oneMember;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Ports;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.test.util.ReflectionTestUtils;

/** Tests the health component of whichever version of Spring Boot is on the class path. */
class HealthTest {
    private static final String COMPONENT = "multipaxosHealthIndicator";

    private final ApplicationContextRunner application = oneMember().withBean(Counter.class);

    /** {@return the status and its details} The two versions of Spring Boot have no health type in common. */
    private static String health(ApplicationContext context) {
        Object health = ReflectionTestUtils.invokeMethod(context.getBean(COMPONENT), "health");
        return String.valueOf(health);
    }

    @Test
    void theTestsRunOnTheVersionOfSpringBootThatTheBuildNames() {
        assertThat(SpringBootVersion.getVersion()).startsWith(System.getProperty("spring-boot.version", "4"));
    }

    @Test
    void aMemberIsUpUntilItStopsAndThenGivesTheReason() {
        application.run(context -> {
            WAIT.until(() -> health(context).startsWith("UP "));
            var unused = node(context).propose(-1L);
            WAIT.until(() -> health(context).startsWith("DOWN "));
            assertThat(health(context))
                    .contains("reason=STOPPED", "apply threw at slot", "advice=")
                    .doesNotContain("cannot be decremented");
        });
    }

    @Test
    void aMemberWithoutAQuorumIsOutOfService(@TempDir Path directory) {
        List<String> addresses = Ports.freeAddresses(2);
        application
                .withPropertyValues(
                        "multipaxos.members=1=" + addresses.get(0) + ",2=" + addresses.get(1),
                        "multipaxos.directory=" + directory)
                .run(context -> assertThat(health(context)).startsWith("OUT_OF_SERVICE {problems="));
    }

    @Test
    void theComponentCanBeDisabled() {
        application
                .withPropertyValues("management.health.multipaxos.enabled=false")
                .run(context -> assertThat(context).doesNotHaveBean(COMPONENT));
    }
}
