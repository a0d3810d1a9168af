package dev.multipaxos.spring;

import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * The conditions that depend on properties. {@code @ConditionalOnProperty} would treat an empty or misspelled value as
 * true.
 */
final class Conditions {
    private Conditions() {}

    static final class Enabled implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return flag(context, "multipaxos.enabled", true);
        }
    }

    static final class HealthEnabled implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return flag(
                    context,
                    "management.health.multipaxos.enabled",
                    flag(context, "management.health.defaults.enabled", true));
        }
    }

    static final class HasDirectory implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            var settings = new EnvironmentSettings((ConfigurableEnvironment) context.getEnvironment());
            return settings.get("directory").isPresent() || PortZero.isRequested(settings);
        }
    }

    private static boolean flag(ConditionContext context, String name, boolean otherwise) {
        return Binder.get(context.getEnvironment()).bind(name, Boolean.class).orElse(otherwise);
    }
}
