package dev.multipaxos.examples.upgrade;

import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;

/**
 * Sees what is lost or executed twice. A command is the name of a lane, a number, which grows by one, and a semicolon, which ends it in
 * the journal too; in a lane the next command is proposed when the one before was answered.
 */
final class Lanes implements StateMachine<String, String> {

    static final int HALTED = 3;

    /** {@link #text} begins with this while no command was lost or executed twice. */
    static final String CORRECT = "nothing is wrong; ";

    private final Map<String, Long> lanes = new TreeMap<>();
    private String wrong = "nothing";
    private volatile boolean halts;

    /** {@return a command of about 2 KB, so that a few of them fill a segment of the journal} */
    static String paddedCommand(String lane, long number) {
        return lane + " " + number + ";" + " ".repeat(2_000);
    }

    /** The next command ends the process while it is executed: it is in the log, and nobody gets an answer. */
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
            wrong = lane + " " + number + " behind " + before;
        }
        lanes.put(lane, number);
        return Long.toString(number);
    }

    /** The last number of a lane. */
    @Override
    public String query(String lane) {
        return Long.toString(lanes.getOrDefault(lane, 0L));
    }

    /** What is wrong, then each lane with its last number. */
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
