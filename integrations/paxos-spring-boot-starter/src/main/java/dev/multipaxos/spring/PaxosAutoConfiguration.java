package dev.multipaxos.spring;

import dev.multipaxos.GroupType;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.StateMachine;
import dev.multipaxos.micrometer.PaxosMetrics;
import dev.multipaxos.settings.PaxosSettings;
import dev.multipaxos.sql.SqlDatabase;
import java.util.List;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.ConfigurableEnvironment;

/**
 * Starts a cluster member. The member is a node if the application has a state machine bean, a host if it has group
 * type beans, and otherwise a SQL database. The member's bean is never initialized lazily, because the other members
 * need its vote. Spring closes the member after it has closed the web server and the beans that use the member.
 */
@AutoConfiguration(
        beforeName = {
            "org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration",
            "org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration",
            "org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration"
        })
public final class PaxosAutoConfiguration {
    PaxosAutoConfiguration() {}

    @Bean
    @ConditionalOnMissingBean
    PaxosSettings paxosSettings(ConfigurableEnvironment environment) {
        return EnvironmentSettings.read(environment);
    }

    @Bean
    @Lazy(false)
    @ConditionalOnBean(StateMachine.class)
    @ConditionalOnMissingBean({PaxosNode.class, GroupType.class})
    PaxosNode<?, ?> paxosNode(
            StateMachine<?, ?> machine,
            PaxosSettings settings,
            BeanFactory beans,
            ObjectProvider<NodeCustomizer> customizers) {
        PaxosNode.Builder<?, ?> builder = settings.configure(CodecResolver.builder(machine, beans));
        customizers.orderedStream().forEach(customizer -> customizer.customize(builder));
        return builder.start();
    }

    @Bean
    @Lazy(false)
    @ConditionalOnBean(GroupType.class)
    @ConditionalOnMissingBean
    PaxosHost paxosHost(
            List<GroupType<?, ?, ?>> types, PaxosSettings settings, ObjectProvider<HostCustomizer> customizers) {
        PaxosHost.Builder builder =
                settings.configure(PaxosHost.builder()).types(types.toArray(GroupType<?, ?, ?>[]::new));
        customizers.orderedStream().forEach(customizer -> customizer.customize(builder));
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
    @ConditionalOnMissingBean(ApplicationAvailability.class)
    MemberAvailability paxosAvailability(ObjectProvider<PaxosNode<?, ?>> nodes, ObjectProvider<PaxosHost> hosts) {
        return new MemberAvailability(() -> Stream.concat(
                nodes.stream().map(node -> node.status().health()),
                hosts.stream().map(host -> host.status().health())));
    }

    /**
     * Starts a member of the SQL database, but only if {@code multipaxos.directory} is set. An application that is
     * merely a JDBC client of the database leaves that property unset, and so does not become a member.
     */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(SqlDatabase.class)
    @ConditionalOnProperty("multipaxos.directory")
    @ConditionalOnMissingBean({StateMachine.class, GroupType.class, PaxosNode.class, PaxosHost.class})
    static class SqlConfiguration {
        @Bean
        @Lazy(false)
        @ConditionalOnMissingBean
        SqlDatabase paxosDatabase(PaxosSettings settings, ObjectProvider<NodeCustomizer> customizers) {
            return SqlDatabase.builder(settings.directory())
                    .node(builder -> {
                        settings.configureWithoutStorage(builder);
                        customizers.orderedStream().forEach(customizer -> customizer.customize(builder));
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
