package dev.multipaxos.sqlclients;

import static org.awaitility.Awaitility.await;

import dev.multipaxos.PaxosException;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.sql.SqlDatabase;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.springframework.context.support.GenericApplicationContext;

/**
 * Three members in this JVM. Applications use the data source of member 1 without a pool. A member in this JVM cannot
 * be killed, so a failover is simulated by a leadership transfer. The transfers move the leadership alternately to
 * member 1 and away from it.
 */
final class EmbeddedCluster implements Deployment {
    static final EmbeddedCluster SHARED = new EmbeddedCluster();

    private final List<String> addresses = Ports.freeAddresses(3);
    private final Path directory = Deployment.newDirectory("embedded");
    private final List<SqlDatabase> members = IntStream.rangeClosed(1, 3)
            .mapToObj(id -> MemberMain.start(directory, id, addresses))
            .toList();

    private EmbeddedCluster() {}

    @Override
    public void connect(GenericApplicationContext application) {
        application.registerBean(
                "dataSource", DataSource.class, () -> members.get(0).dataSource());
    }

    @Override
    public DataSource dataSource(String settings) {
        return members.get(0).dataSource(settings);
    }

    @Override
    public void awaitHealthy() {
        awaitLeader();
    }

    private int awaitLeader() {
        return await("one leader in " + directory)
                .atMost(Duration.ofMinutes(1))
                .pollDelay(Duration.ZERO)
                .until(
                        () -> members.stream()
                                .map(member -> member.node().status().leader())
                                .distinct()
                                .toList(),
                        ids -> ids.size() == 1 && ids.get(0) > 0)
                .get(0);
    }

    @Override
    public void deposeLeader() {
        int leader = awaitLeader();
        // A transfer fails if it takes longer than the election timeout, which can happen on a busy machine.
        await("another leader in " + directory)
                .atMost(Duration.ofMinutes(1))
                .pollDelay(Duration.ZERO)
                .ignoreExceptionsMatching(e -> e.getCause() instanceof PaxosException.Unavailable)
                .until(() -> members.get(leader - 1)
                                .node()
                                .transferLeadership(leader == 1 ? 2 : 1)
                                .join()
                        != leader);
    }

    @Override
    public String toString() {
        return "embedded";
    }
}
