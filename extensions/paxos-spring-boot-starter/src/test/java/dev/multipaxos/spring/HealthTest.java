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
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.actuate.health.Status;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Tests the component of Spring Boot 3. The example's test also runs with Spring Boot 4. */
class HealthTest {
    private final ApplicationContextRunner application = oneMember()
            .withClassLoader(new FilteredClassLoader("org.springframework.boot.health"))
            .withBean(Counter.class);

    @Test
    void aMemberIsUpUntilItStopsAndThenGivesTheReason() {
        application.run(context -> {
            HealthIndicator indicator = context.getBean("multipaxosHealthIndicator", HealthIndicator.class);
            WAIT.until(() -> indicator.health().getStatus().equals(Status.UP));
            var unused = node(context).propose(-1L);
            WAIT.until(() -> indicator.health().getStatus().equals(Status.DOWN));
            assertThat(indicator.health().getDetails().toString())
                    .contains("reason=STOPPED", "the counter cannot be decremented", "advice=");
        });
    }

    @Test
    void aMemberWithoutAQuorumIsOutOfService(@TempDir Path directory) {
        List<String> addresses = Ports.freeAddresses(2);
        application
                .withPropertyValues(
                        "multipaxos.members=1=" + addresses.get(0) + ",2=" + addresses.get(1),
                        "multipaxos.directory=" + directory)
                .run(context -> {
                    Health health = context.getBean(HealthIndicator.class).health();
                    assertThat(health.getStatus()).isEqualTo(Status.OUT_OF_SERVICE);
                    assertThat(health.getDetails()).containsKey("problems");
                });
    }

    @Test
    void theComponentCanBeDisabled() {
        application
                .withPropertyValues("management.health.multipaxos.enabled=false")
                .run(context -> assertThat(context).doesNotHaveBean(HealthIndicator.class));
    }
}
