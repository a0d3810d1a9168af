package dev.multipaxos.compatibility;

import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;

/**
 * A state machine that detects lost and duplicated commands. A lane is a sequence of commands in which each command is
 * proposed only after the previous command has received its response. A command consists of the lane's name, a number
 * and a semicolon. The number grows by one with each command of the lane. The semicolon lets tests find the end of the
 * command in the journal.
 */
final class Lanes implements StateMachine<String, String> {

    static final int HALTED = 3;

    /** {@link #text} begins with this prefix as long as no command was lost or executed twice. */
    static final String CORRECT = "nothing is wrong; ";

    private final Map<String, Long> lanes = new TreeMap<>();
    private String wrong = "nothing";
    private volatile boolean halts;

    /** {@return a command of about 2 KB, so that a few commands fill a segment of the journal} */
    static String paddedCommand(String lane, long number) {
        return lane + " " + number + ";" + " ".repeat(2_000);
    }

    /** Halts the process while it executes the next command, so that the command is in the log but gets no response. */
    void haltAtNext() {
        halts = true;
    }

    @Override
    public String apply(Context at, String command) {
        if (halts) {
            Runtime.getRuntime().halt(HALTED);
        }
        String lane = command.substring(0, command.indexOf(' '));
        long number = Long.parseLong(command.substring(command.indexOf(' ') + 1, command.indexOf(';')));
        long before = lanes.getOrDefault(lane, 0L);
        if (number != before + 1 && wrong.equals("nothing")) {
            wrong = lane + " " + number + " after " + before;
        }
        lanes.put(lane, number);
        return Long.toString(number);
    }

    /** {@return the last number of a lane} */
    @Override
    public String query(String lane) {
        return Long.toString(lanes.getOrDefault(lane, 0L));
    }

    /** {@return the first detected error, followed by each lane with its last number} */
    String text() {
        return wrong + " is wrong; " + lanes;
    }

    @Override
    public Snapshot snapshot() {
        StringBuilder text = new StringBuilder(wrong);
        lanes.forEach(
                (lane, number) -> text.append('\n').append(lane).append(' ').append(number));
        return out -> out.write(text.toString().getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void restore(InputStream in) throws IOException {
        String[] lines = new String(in.readAllBytes(), StandardCharsets.UTF_8).split("\n", -1);
        wrong = lines[0];
        lanes.clear();
        for (int i = 1; i < lines.length; i++) {
            String[] lane = lines[i].split(" ", -1);
            lanes.put(lane[0], Long.parseLong(lane[1]));
        }
    }
}
