package dev.multipaxos.core;

import java.util.ArrayList;
import java.util.List;

/**
 * A protocol scenario in a text file. A line that starts with {@code "> "} is a command. The command's output follows
 * it, in lines that are indented by four spaces. All other lines are prose for the reader.
 */
final class Scenario {

    /** A command with its recorded output and its current output. */
    record Step(int line, String command, List<String> recorded, List<String> printed) {
        boolean hasChanged() {
            return !recorded.equals(printed);
        }

        /**
         * {@return a diff of the recorded output (minus) and the current output (plus), without the common prefix and
         * suffix}
         */
        String difference() {
            int same = 0;
            while (same < Math.min(recorded.size(), printed.size())
                    && recorded.get(same).equals(printed.get(same))) {
                same++;
            }
            int tail = 0;
            while (tail < Math.min(recorded.size(), printed.size()) - same
                    && recorded.get(recorded.size() - 1 - tail).equals(printed.get(printed.size() - 1 - tail))) {
                tail++;
            }
            StringBuilder text = new StringBuilder("line " + line + ": > " + command + "\n");
            recorded.subList(same, recorded.size() - tail)
                    .forEach(old -> text.append("  - ").append(old).append('\n'));
            printed.subList(same, printed.size() - tail)
                    .forEach(now -> text.append("  + ").append(now).append('\n'));
            return text.toString();
        }
    }

    /**
     * The result of running a scenario.
     *
     * @param text the complete file, with the current output
     * @param steps the commands, in order
     */
    record ScenarioResult(String text, List<Step> steps) {}

    private static final String COMMAND = "> ";
    private static final String INDENT = "    ";

    private Scenario() {}

    /**
     * Runs the commands of a scenario in a new cluster.
     *
     * @param name the name of the scenario in error messages
     * @param text the scenario
     * @return the same scenario with the current output of its commands
     * @throws AssertionError if a command is invalid or the protocol violates an invariant; the message includes the
     *     line number
     */
    static ScenarioResult execute(String name, String text) {
        ScenarioRunner runner = new ScenarioRunner();
        List<String> lines = text.lines().toList();
        List<Step> steps = new ArrayList<>();
        StringBuilder updated = new StringBuilder();
        for (int i = 0; i < lines.size(); ) {
            String line = lines.get(i++);
            if (line.startsWith(INDENT)) {
                throw new AssertionError(
                        name + " line " + i + ": only the output of a command may be indented: " + line);
            }
            updated.append(line).append('\n');
            if (line.startsWith(COMMAND)) {
                int at = i;
                int end = endOfOutcome(lines, i);
                List<String> recorded = lines.subList(i, end).stream()
                        .map(old -> old.isEmpty() ? "" : old.substring(INDENT.length()))
                        .toList();
                i = end;
                String command = line.substring(COMMAND.length());
                List<String> printed = run(runner, command, name + " line " + at);
                printed.forEach(now ->
                        updated.append(now.isEmpty() ? "" : INDENT).append(now).append('\n'));
                steps.add(new Step(at, command, recorded, printed));
            }
        }
        return new ScenarioResult(updated.toString(), steps);
    }

    /**
     * {@return the index after the last line of a command's output} An empty line is part of the output if more output
     * follows.
     */
    private static int endOfOutcome(List<String> lines, int from) {
        int end = from;
        for (int i = from; i < lines.size(); i++) {
            if (lines.get(i).startsWith(INDENT)) {
                end = i + 1;
            } else if (!lines.get(i).isEmpty()) {
                break;
            }
        }
        return end;
    }

    private static List<String> run(ScenarioRunner runner, String command, String where) {
        try {
            return runner.run(command);
        } catch (IllegalArgumentException | InvariantViolation | AssertionError e) {
            throw new AssertionError(where + ": > " + command + "\n" + e.getMessage(), e);
        }
    }
}
