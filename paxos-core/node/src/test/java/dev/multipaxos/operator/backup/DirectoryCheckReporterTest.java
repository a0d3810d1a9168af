package dev.multipaxos.operator.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.operator.FollowListener;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DirectoryCheckReporterTest {

    @Test
    void a_check_is_reported_for_as_long_as_it_runs() throws IOException {
        List<String> events = new CopyOnWriteArrayList<>();
        Semaphore reported = new Semaphore(0);
        FollowListener listener = event -> {
            events.add(event);
            reported.release();
        };

        String result = DirectoryCheckReporter.run(Path.of("backups"), listener, Duration.ofMillis(1), () -> {
            reported.acquireUninterruptibly(3);
            return "intact";
        });

        assertThat(result).isEqualTo("intact");
        assertThat(events.get(0)).startsWith("checking backups");
        assertThat(events.subList(1, 3)).allMatch(event -> event.startsWith("still checking backups after "));
    }
}
