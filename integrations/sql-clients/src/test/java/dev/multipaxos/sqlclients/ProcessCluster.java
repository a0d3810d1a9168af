package dev.multipaxos.sqlclients;

import static org.awaitility.Awaitility.await;

import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.sql.SqlDataSource;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.env.MapPropertySource;

/** Three member processes. Applications connect through HikariCP, and the leader is killed with SIGKILL. */
final class ProcessCluster implements Deployment {
    static final ProcessCluster SHARED = new ProcessCluster();

    private final List<String> addresses = Ports.freeAddresses(3);
    private final Path directory = Deployment.newDirectory("processes");
    private final List<MemberProcess> members = IntStream.rangeClosed(1, 3)
            .mapToObj(id -> new MemberProcess(directory, id, addresses))
            .toList();

    private ProcessCluster() {}

    String url() {
        return "jdbc:multipaxos://" + String.join(",", addresses);
    }

    @Override
    public void connect(GenericApplicationContext application) {
        Map<String, Object> properties = Map.of(
                "spring.datasource.url", url(), "spring.datasource.driver-class-name", "dev.multipaxos.sql.SqlDriver");
        application.getEnvironment().getPropertySources().addLast(new MapPropertySource("cluster", properties));
    }

    @Override
    public DataSource dataSource(String settings) {
        return new SqlDataSource(url() + "?" + settings);
    }

    @Override
    public void awaitHealthy() {
        awaitLeader();
    }

    private MemberProcess awaitLeader() {
        List<Integer> leaders = await("one leader in " + directory)
                .atMost(Duration.ofMinutes(1))
                .pollDelay(Duration.ZERO)
                .until(
                        () -> members.stream()
                                .map(MemberProcess::leader)
                                .distinct()
                                .toList(),
                        ids -> ids.size() == 1 && ids.get(0) > 0);
        return members.get(leaders.get(0) - 1);
    }

    @Override
    public void deposeLeader() {
        MemberProcess leader = awaitLeader();
        leader.kill();
        leader.start();
    }

    /** Kills the two followers, runs an action while the leader has no quorum, and restarts the followers. */
    <T> T withoutQuorum(Supplier<T> action) {
        MemberProcess leader = awaitLeader();
        List<MemberProcess> followers =
                members.stream().filter(member -> !member.equals(leader)).toList();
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
