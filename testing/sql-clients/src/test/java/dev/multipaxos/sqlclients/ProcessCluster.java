package dev.multipaxos.sqlclients;

import dev.multipaxos.sql.SqlDataSource;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.env.MapPropertySource;

/** Three member processes. Applications connect through HikariCP, and the leader is killed with SIGKILL. */
final class ProcessCluster implements Deployment {
    static final ProcessCluster SHARED = new ProcessCluster();

    /** The application property that replaces {@link #TIMEOUT} in the pool. */
    static final String TIMEOUT_PROPERTY = "cluster.timeout";

    /** The driver's timeout, which outlasts a failover that waits for the members' long election timeout. */
    private static final String TIMEOUT = "1m";

    private final MemberProcesses members = new MemberProcesses(Deployment.newDirectory("processes"));

    private ProcessCluster() {}

    String url() {
        return members.url();
    }

    @Override
    public void connect(GenericApplicationContext application) {
        Map<String, Object> properties = Map.of(
                "spring.datasource.url",
                url(),
                "spring.datasource.driver-class-name",
                "dev.multipaxos.sql.SqlDriver",
                "spring.datasource.hikari.data-source-properties.timeout",
                "${" + TIMEOUT_PROPERTY + ":" + TIMEOUT + "}");
        application.getEnvironment().getPropertySources().addLast(new MapPropertySource("cluster", properties));
    }

    @Override
    public DataSource dataSource(String settings) {
        return new SqlDataSource(url() + "?timeout=" + TIMEOUT + (settings.isEmpty() ? "" : "&" + settings));
    }

    @Override
    public void awaitHealthy() {
        members.awaitLeader();
    }

    @Override
    public void deposeLeader() {
        MemberProcess leader = members.awaitLeader();
        leader.kill();
        leader.start();
    }

    /** Kills the two followers, runs an action while the leader has no quorum, and restarts the followers. */
    <T> T withoutQuorum(Supplier<T> action) {
        List<MemberProcess> followers = members.allBut(members.awaitLeader());
        followers.forEach(MemberProcess::kill);
        try {
            return action.get();
        } finally {
            followers.forEach(MemberProcess::start);
        }
    }

    @Override
    public String toString() {
        return "remote";
    }
}
