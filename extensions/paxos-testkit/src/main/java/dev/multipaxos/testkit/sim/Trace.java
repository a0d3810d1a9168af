package dev.multipaxos.testkit.sim;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;

/** The last steps of a run, and the state that each node was in before those steps. Not thread-safe. */
final class Trace {

    /** The state of a node. */
    enum Standing {
        DOWN,
        UP,
        LEADING;

        /** {@return the state after a step of this kind} */
        Standing after(Step.Kind kind) {
            return switch (kind) {
                case CRASH, STOP -> DOWN;
                case START -> UP;
                case LEAD -> LEADING;
                case STEP_DOWN -> this == LEADING ? UP : this;
                default -> this;
            };
        }
    }

    private final int stepsMax;
    private final Consumer<Step> listener; // receives every step
    private final ArrayDeque<Step> steps = new ArrayDeque<>();
    private final Standing[] before;

    Trace(int nodes, int stepsMax, Consumer<Step> listener) {
        this.stepsMax = stepsMax;
        this.listener = listener;
        this.before = new Standing[nodes];
        Arrays.fill(before, Standing.DOWN);
    }

    void add(Step step) {
        listener.accept(step);
        if (steps.size() == stepsMax) {
            forget(steps.remove());
        }
        steps.add(step);
    }

    private void forget(Step oldest) {
        if (oldest instanceof Step.AtNode at) {
            before[at.node() - 1] = before[at.node() - 1].after(at.kind());
        }
    }

    int nodes() {
        return before.length;
    }

    /** {@return the steps, oldest first} */
    List<Step> steps() {
        return List.copyOf(steps);
    }

    /** {@return a node's state before the step with index {@code first} in {@link #steps}} */
    Standing standing(int node, int first) {
        Standing standing = before[node - 1];
        int at = 0;
        for (Step step : steps) {
            if (at++ == first) {
                break;
            }
            if (step instanceof Step.AtNode that && that.node() == node) {
                standing = standing.after(that.kind());
            }
        }
        return standing;
    }

    List<String> lines() {
        List<String> lines = new ArrayList<>();
        steps.forEach(step -> lines.add(line(step)));
        return lines;
    }

    static String line(Step step) {
        return String.format(Locale.ROOT, "%7d %9d µs  %s", step.event(), step.micros(), step.line());
    }
}
