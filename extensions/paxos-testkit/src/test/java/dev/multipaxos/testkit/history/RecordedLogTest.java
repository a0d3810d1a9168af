package dev.multipaxos.testkit.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.multipaxos.testkit.history.Specification.Step;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Runs the example of {@code docs/guide/linearizability.md} that checks a recorded log. */
class RecordedLogTest {

    record Command(String function, String value) {}

    /** A register with read, write and compare-and-set. */
    static final Specification<String, Command, String> REGISTER =
            Specification.of("nil", (value, command) -> switch (command.function()) {
                case "read" -> new Step<>(value, value);
                case "write" -> new Step<>(command.value(), "ok");
                default -> {
                    String[] change = command.value().split("[\\[ \\]]", -1); // "", "3", "4", ""
                    yield value.equals(change[1]) ? new Step<>(change[2], "ok") : new Step<>(value, "another value");
                }
            });

    /** Process, type, function and value, as in {@code 3 :invoke :write 7}. */
    private static final Pattern EVENT = Pattern.compile("(\\d+)\\s+:(invoke|ok|fail|info)\\s+:(\\w+)\\s+(.*\\S)");

    static History<Command, String> read(Iterable<String> log) {
        Recorder<Command, String> recorder = new Recorder<>();
        Map<String, Long> calls = new HashMap<>(); // one pending call per process
        for (String line : log) {
            Matcher event = EVENT.matcher(line);
            if (!event.find()) {
                continue;
            }
            String process = event.group(1);
            String function = event.group(3);
            String value = event.group(4);
            if (event.group(2).equals("invoke")) {
                calls.put(process, recorder.invoked(Integer.parseInt(process), new Command(function, value)));
                continue;
            }
            Long call = calls.remove(process);
            if (call == null) {
                throw new IllegalArgumentException(
                        "process " + process + " has no pending operation to complete: " + line);
            }
            switch (event.group(2)) {
                case "ok" -> recorder.answered(call, function.equals("read") ? value : "ok");
                case "fail" -> recorder.notExecuted(call);
                default -> recorder.unknown(call);
            }
        }
        return recorder.history();
    }

    private static Verdict<Command, String> verdict(String log) {
        return new LinearizabilityChecker<>(REGISTER).check(read(log.lines().toList()));
    }

    /** A log with two concurrent updates, and with a read that returns the value of a timed-out write. */
    private static final String LOG = """
            INFO  jepsen.util - 0\t:invoke\t:read\tnil
            INFO  jepsen.util - 1\t:invoke\t:write\t1
            INFO  jepsen.util - 0\t:ok\t:read\tnil
            INFO  jepsen.util - 1\t:info\t:write\t:timed-out
            INFO  jepsen.util - :nemesis\t:info\t:start\tnil
            INFO  jepsen.util - 2\t:invoke\t:write\t2
            INFO  jepsen.util - 0\t:invoke\t:cas\t[2 3]
            INFO  jepsen.util - 2\t:ok\t:write\t2
            INFO  jepsen.util - 0\t:ok\t:cas\t[2 3]
            INFO  jepsen.util - 2\t:invoke\t:cas\t[2 4]
            INFO  jepsen.util - 2\t:fail\t:cas\t[2 4]
            INFO  jepsen.util - 3\t:invoke\t:read\tnil
            INFO  jepsen.util - 3\t:ok\t:read\t1
            """;

    @Test
    void a_log_is_read_and_checked() {
        Verdict<Command, String> verdict = verdict(LOG);
        assertThat(verdict.isLinearizable()).as(verdict.message()).isTrue();
        assertThat(verdict.operations().stream().map(Operation::toString))
                .containsExactly(
                        "#0 client 0 [0, 2] Command[function=read, value=nil] -> nil",
                        "#2 client 2 [4, 6] Command[function=write, value=2] -> ok",
                        "#3 client 0 [5, 7] Command[function=cas, value=[2 3]] -> ok",
                        "#1 client 1 [1, 3] Command[function=write, value=1] unknown",
                        "#5 client 3 [10, 11] Command[function=read, value=nil] -> 1");
    }

    @Test
    void a_read_of_an_overwritten_value_is_found_in_a_log() {
        Verdict<Command, String> verdict = verdict(LOG + "4 :invoke :read nil\r\n4 :ok :read 3\r\n");
        assertThat(verdict.kind()).isEqualTo(Verdict.Kind.NOT_LINEARIZABLE);
        assertThat(verdict.operations().stream().map(Operation::id)).containsExactly(5L, 6L);
    }

    @Test
    void a_log_without_its_beginning_is_refused() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> verdict("7 :ok :read 1"))
                .withMessage("process 7 has no pending operation to complete: 7 :ok :read 1");
    }
}
