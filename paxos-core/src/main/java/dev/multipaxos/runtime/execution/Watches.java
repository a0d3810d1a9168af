package dev.multipaxos.runtime.execution;

import dev.multipaxos.StateMachine;
import dev.multipaxos.runtime.loop.InterruptFlag;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Questions that are asked again when something has changed that they may concern. Owned by the thread that executes.
 * While there are none, a command costs no more than a look at that.
 */
public final class Watches {

    /** A question. */
    public interface Question {
        /**
         * Something has changed: looks whether the answer has.
         *
         * @param at what was executed last
         * @return whether it is to be asked again another time
         */
        boolean look(StateMachine.Context at);
    }

    /** By what they are about; null: about everything. */
    private final Map<@Nullable String, Set<Question>> byTopic = new HashMap<>();

    private final Set<@Nullable String> changed = new HashSet<>(); // topics
    private boolean allChanged;

    /** {@return whether nobody asks anything} */
    boolean isEmpty() {
        return byTopic.isEmpty();
    }

    /**
     * Has a question asked again from now on.
     *
     * @param topic what it is about; null: about everything
     * @param question the question, which was just answered
     */
    public void add(@Nullable String topic, Question question) {
        byTopic.computeIfAbsent(topic, about -> new LinkedHashSet<>()).add(question);
    }

    /** Forgets a question; nothing happens if it is not there. */
    public void remove(@Nullable String topic, Question question) {
        Set<Question> about = byTopic.get(topic);
        if (about != null && about.remove(question) && about.isEmpty()) {
            byTopic.remove(topic);
        }
    }

    /** A command has changed something; null: perhaps everything. */
    void changed(@Nullable String topic) {
        if (topic == null) {
            allChanged = true;
        } else {
            changed.add(topic);
        }
    }

    /** Asks what may have another answer now. Once for all that was executed since the last time. */
    void look(StateMachine.Context at) {
        if (!allChanged && changed.isEmpty()) {
            return;
        }
        Set<@Nullable String> topics = new HashSet<>(allChanged ? byTopic.keySet() : changed);
        topics.add(null);
        allChanged = false;
        changed.clear();
        for (String topic : topics) {
            List<Question> asked = new ArrayList<>(byTopic.getOrDefault(topic, Set.of()));
            for (Question question : asked) {
                if (!question.look(at)) {
                    remove(topic, question);
                }
                InterruptFlag.clear();
            }
        }
    }
}
