package dev.multipaxos.spring;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.context.annotation.Import;

/**
 * Starts a cluster member, unless {@code multipaxos.enabled} is false. The member is a node if the application has a
 * state machine bean, a host if it has group type beans, and otherwise a SQL database. See {@code
 * docs/guide/spring-boot.md}.
 */
@AutoConfiguration(
        beforeName = {
            "org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration",
            "org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration",
            "org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration"
        })
@Import({StoreConfiguration.class, MemberConfiguration.class, HealthConfiguration.class})
@SuppressWarnings("exports") // Only Spring reads the imported classes.
public final class PaxosAutoConfiguration {
    PaxosAutoConfiguration() {}
}
