package dev.multipaxos.runtime.cluster.startup;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.slf4j.event.Level;

class WaitLogScheduleTest {

    @Test
    void a_wait_becomes_a_warning_after_a_minute() {
        WaitLogSchedule schedule = new WaitLogSchedule(0);
        List<String> lines = new ArrayList<>();
        for (int second = 0; second < 200; second++) {
            Level level = schedule.due(second < 15 ? "two are missing" : "one is", TimeUnit.SECONDS.toNanos(second));
            if (level != null) {
                lines.add(second + " " + level);
            }
        }
        assertThat(lines).containsExactly("10 INFO", "20 INFO", "60 WARN", "120 WARN", "180 WARN");
    }
}
