package dev.multipaxos.spring;

import dev.multipaxos.GroupType;
import dev.multipaxos.HostListener;
import dev.multipaxos.NodeListener;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.StateMachine;
import dev.multipaxos.Watch;
import dev.multipaxos.micrometer.PaxosMetrics;
import dev.multipaxos.settings.PaxosSettings;
import dev.multipaxos.spi.Authorizer;
import dev.multipaxos.sql.SqlDatabase;
import java.util.List;
import javax.sql.DataSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.LazyInitializationExcludeFilter;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.io.ResourceLoader;

/**
 * Declares the member. Its bean is never initialized lazily, because the other members need its vote. Spring closes the
 * member after it has closed the web server and the beans that use the member. The member has no Spring lifecycle, so
 * it keeps running while a test's context is paused.
 */
@Configuration(proxyBeanMethods = false)
@Conditional(Conditions.Enabled.class)
final class MemberConfiguration {
    @Bean
    static StartupEventBuffer paxosStartupEventBuffer() {
        return new StartupEventBuffer();
    }

    /** The buffer creates the gate, because Spring creates the buffer before it can fully initialize other beans. */
    @Bean
    ShutdownGate paxosShutdownGate(StartupEventBuffer buffer) {
        return buffer.gate();
    }

    /** Nothing injects the beans that stand for background work, so lazy initialization would never start that work. */
    @Bean
    static LazyInitializationExcludeFilter paxosBackgroundWorkFilter() {
        // The starter does not depend on paxos-locks.
        return (name, definition, type) -> type != null
                && (Watch.class.isAssignableFrom(type) || type.getName().equals("dev.multipaxos.locks.LeaderElection"));
    }

    @Bean
    static ManagedStateMachineBeans paxosManagedStateMachineBeans() {
        return new ManagedStateMachineBeans();
    }

    @Bean
    ListenerBeans paxosListenerBeans(ConfigurableListableBeanFactory beans, ShutdownGate gate) {
        return new ListenerBeans(beans, gate);
    }

    @Bean
    TemporaryFiles paxosTemporaryFiles() {
        return new TemporaryFiles();
    }

    @Bean
    @ConditionalOnMissingBean
    PaxosSettings paxosSettings(ConfigurableEnvironment environment, ResourceLoader loader, TemporaryFiles temporary) {
        EnvironmentSettings settings = new EnvironmentSettings(environment);
        ResourceSettings.resolve(settings, loader, temporary);
        PortZero.resolve(settings, temporary);
        return settings.toSettings();
    }

    @Bean
    @Lazy(false)
    @ConditionalOnBean(StateMachine.class)
    @ConditionalOnMissingBean({PaxosNode.class, GroupType.class})
    PaxosNode<?, ?> paxosNode(
            StateMachine<?, ?> machine,
            PaxosSettings settings,
            BeanFactory beans,
            ObjectProvider<Authorizer> authorizers,
            ObjectProvider<NodeCustomizer> customizers,
            ListenerBeans listeners) {
        PaxosNode.Builder<?, ?> builder =
                AuthorizerBean.addTo(settings, authorizers).configure(CodecResolver.builder(machine, beans));
        customizers.orderedStream().forEach(customizer -> customizer.customize(builder));
        listeners.of(NodeListener.class).forEach(builder::listener);
        return builder.start();
    }

    @Bean
    @Lazy(false)
    @ConditionalOnBean(GroupType.class)
    @ConditionalOnMissingBean
    PaxosHost paxosHost(
            List<GroupType<?, ?, ?>> types,
            PaxosSettings settings,
            ObjectProvider<Authorizer> authorizers,
            ObjectProvider<HostCustomizer> customizers,
            ListenerBeans listeners) {
        PaxosHost.Builder builder = AuthorizerBean.addTo(settings, authorizers)
                .configure(PaxosHost.builder())
                .types(types.toArray(GroupType<?, ?, ?>[]::new));
        customizers.orderedStream().forEach(customizer -> customizer.customize(builder));
        listeners.of(HostListener.class).forEach(builder::listener);
        return builder.start();
    }

    @Bean
    @ConditionalOnSingleCandidate(PaxosNode.class)
    @ConditionalOnMissingBean
    PaxosMetrics paxosNodeMetrics(PaxosNode<?, ?> node) {
        return new PaxosMetrics(node);
    }

    @Bean
    @ConditionalOnSingleCandidate(PaxosHost.class)
    @ConditionalOnMissingBean
    PaxosMetrics paxosHostMetrics(PaxosHost host) {
        return new PaxosMetrics(host);
    }

    @Bean
    MemberHealth paxosHealth(ObjectProvider<PaxosNode<?, ?>> nodes, ObjectProvider<PaxosHost> hosts) {
        return new MemberHealth(nodes, hosts);
    }

    @Bean
    @ConditionalOnMissingBean(ApplicationAvailability.class)
    MemberAvailability paxosAvailability(MemberHealth health) {
        return new MemberAvailability(health::current);
    }

    /**
     * Starts a member of the SQL database, but only if {@code multipaxos.directory} is set. An application that is
     * merely a JDBC client of the database leaves that property unset, and so does not become a member.
     */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(SqlDatabase.class)
    @Conditional(Conditions.HasDirectory.class)
    @ConditionalOnMissingBean({StateMachine.class, GroupType.class, PaxosNode.class, PaxosHost.class})
    static class SqlConfiguration {
        @Bean
        @Lazy(false)
        @ConditionalOnMissingBean
        SqlDatabase paxosDatabase(
                PaxosSettings settings,
                ObjectProvider<Authorizer> authorizers,
                ObjectProvider<NodeCustomizer> customizers,
                ListenerBeans listeners) {
            return SqlDatabase.builder(settings.directory())
                    .node(builder -> {
                        AuthorizerBean.addTo(settings, authorizers).configureWithoutStorage(builder);
                        customizers.orderedStream().forEach(customizer -> customizer.customize(builder));
                        listeners.of(NodeListener.class).forEach(builder::listener);
                    })
                    .start();
        }

        /** Exposes the database's node as a bean. Spring must not close this bean, because the database closes it. */
        @Bean(destroyMethod = "")
        PaxosNode<?, ?> paxosDatabaseNode(SqlDatabase database) {
            return database.node();
        }

        @Bean
        @ConditionalOnMissingBean
        DataSource dataSource(SqlDatabase database) {
            return database.dataSource();
        }
    }
}
