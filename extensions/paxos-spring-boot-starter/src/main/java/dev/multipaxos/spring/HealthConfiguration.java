package dev.multipaxos.spring;

import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.condition.AnyNestedCondition;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;

/** Provides the health component {@code multipaxos}. Its interface has another package in each Spring Boot version. */
@Configuration(proxyBeanMethods = false)
@Conditional({Conditions.Enabled.class, Conditions.HealthEnabled.class})
final class HealthConfiguration {
    private static final String BEAN = "multipaxosHealthIndicator";

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(HealthIndicator.class)
    @Conditional(HasMember.class)
    static final class SpringBoot3 {
        @Bean(BEAN)
        @ConditionalOnMissingBean(name = BEAN)
        HealthIndicator indicator(MemberHealth health) {
            return () -> health.report((status, details) ->
                    Health.status(status).withDetails(details).build());
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(org.springframework.boot.health.contributor.HealthIndicator.class)
    @Conditional(HasMember.class)
    static final class SpringBoot4 {
        @Bean(BEAN)
        @ConditionalOnMissingBean(name = BEAN)
        org.springframework.boot.health.contributor.HealthIndicator indicator(MemberHealth health) {
            return () ->
                    health.report((status, details) -> org.springframework.boot.health.contributor.Health.status(status)
                            .withDetails(details)
                            .build());
        }
    }

    static final class HasMember extends AnyNestedCondition {
        HasMember() {
            super(ConfigurationPhase.REGISTER_BEAN);
        }

        @ConditionalOnBean(PaxosNode.class)
        static final class Node {}

        @ConditionalOnBean(PaxosHost.class)
        static final class Host {}
    }
}
